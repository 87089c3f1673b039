package io.castellan.server.accident;

import static java.util.Objects.requireNonNull;

import io.castellan.server.Node;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.kraft.KraftConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Adds clusters to a site. A column may change the configs of the machines that it gets back. */
final class Layouts {
  static final String HOST = "127.0.0.1:";

  private static final String SESSION_MS = Integer.toString(Trial.SESSION_MS);

  /** Finds a node's id in the client id of its first request. */
  private static final Pattern CALLER = Pattern.compile("(?:broker|controller|raft-client)-(\\d)");

  private Layouts() {}

  /** Returns the servers. The first volume is dataDir, and the last one dataLogDir. */
  static List<Machine> zooKeeper(Site site, int count, String... volumes) {
    List<Machine> servers = site.add("zk", count, Layouts::startZooKeeper);
    for (Machine server : servers) {
      Map<String, String> config = server.config;
      for (String volume : volumes) {
        String path = server.addVolume(volume, true);
        config.putIfAbsent("dataDir", path);
        config.put("dataLogDir", path);
      }
      config.put("address", HOST + server.port("client"));
      config.put("tickTime", Integer.toString(Trial.SESSION_MS / 10));
      config.put("initLimit", "20");
      config.put("syncLimit", "10");
      config.put("preAllocSize", "16");
      config.put("admin.enableServer", "false");
      if (count > 1) {
        config.put("id", Integer.toString(server.id));
        for (Machine peer : servers) {
          config.put(
              "server." + peer.id,
              HOST
                  + site.network.route(server, peer, "quorum")
                  + ":"
                  + site.network.route(server, peer, "election"));
        }
        server.mistakes.put("id", Map.of("id", "1"));
      }
    }
    return servers;
  }

  /** Writes myid at every start, as containers and configuration management do. */
  private static NodeServer startZooKeeper(Map<String, String> config) throws Exception {
    String id = config.remove("id");
    if (id != null) {
      Path dataDir = Files.createDirectories(Path.of(requireNonNull(config.get("dataDir"))));
      Files.writeString(dataDir.resolve("myid"), id);
    }
    String[] address = requireNonNull(config.remove("address")).split(":", 2);
    config.put("clientPortAddress", address[0]);
    config.put("clientPort", address[1]);
    return new NodeServer(Node.start(ZooCfg.of(config, Map.of()), null));
  }

  /** Returns the brokers, which share one ZooKeeper server. */
  static List<Machine> kafkaOnZooKeeper(Site site, int count, String... logDirs) {
    Machine zooKeeper = zooKeeper(site, 1, "data").get(0);
    List<Machine> brokers =
        site.add(
            "broker",
            count,
            config -> new NodeServer(Node.start(null, BrokerConfig.of(writeAmqp(config)))));
    for (Machine broker : brokers) {
      defineBroker(site, broker, false, logDirs);
      String connect = HOST + site.network.route(broker, zooKeeper, "client");
      broker.config.put("zookeeper.connect", connect + "/kafka");
      broker.config.put("zookeeper.session.timeout.ms", SESSION_MS);
      broker.mistakes.put("chroot", Map.of("zookeeper.connect", connect + "/typo"));
      defineId(site, broker, "broker.id");
    }
    return brokers;
  }

  /** Returns nodes that are both broker and controller. The first directory has the metadata. */
  static List<Machine> combinedKraft(Site site, int count, String... logDirs) {
    List<Machine> nodes = site.add("node", count, Layouts::startKraft);
    for (Machine node : nodes) {
      defineBroker(site, node, true, logDirs);
      defineKraft(site, node, "broker,controller", nodes);
    }
    return nodes;
  }

  /** Returns brokers of which the first three are also the controllers. */
  static List<Machine> growingKraft(Site site, int count, String... logDirs) {
    List<Machine> nodes = site.add("node", count, Layouts::startKraft);
    for (Machine node : nodes) {
      defineBroker(site, node, node.id <= 3, logDirs);
      defineKraft(site, node, node.id <= 3 ? "broker,controller" : "broker", nodes.subList(0, 3));
    }
    return nodes;
  }

  /** Returns the brokers, which share one controller. */
  static List<Machine> isolatedKraft(Site site, int count, String... logDirs) {
    List<Machine> voters = site.add("controller", 1, Layouts::startKraft);
    Machine controller = voters.get(0);
    controller.config.put("log.dirs", controller.addVolume("metadata", true));
    defineKraft(site, controller, "controller", voters);
    List<Machine> brokers = site.add("broker", count, Layouts::startKraft);
    for (Machine broker : brokers) {
      defineBroker(site, broker, false, logDirs);
      defineKraft(site, broker, "broker", voters);
    }
    return brokers;
  }

  private static NodeServer startKraft(Map<String, String> config) throws Exception {
    return new NodeServer(Node.start(KraftConfig.of(writeAmqp(config))));
  }

  private static Map<String, String> writeAmqp(Map<String, String> config) throws IOException {
    String amqp = config.remove("rabbitmq.conf");
    if (amqp != null) {
      Path file = Path.of(requireNonNull(config.get("castellan.amqp.config.file")));
      Files.writeString(file, amqp);
      Files.writeString(file.resolveSibling("enabled_plugins"), "[" + RabbitLayout.PLUGINS + "].");
    }
    return config;
  }

  /** Turns AMQP on beside brokers. */
  static List<Machine> withAmqp(List<Machine> brokers) {
    for (Machine broker : brokers) {
      Path file = broker.volumes.get(0).path().resolveSibling("rabbitmq.conf");
      broker.config.put("castellan.amqp.enable", "true");
      broker.config.put("castellan.amqp.node.name", RabbitLayout.name(broker));
      broker.config.put("castellan.amqp.config.file", file.toString());
      broker.config.put("rabbitmq.conf", RabbitLayout.listeners(broker));
      broker.mistakes.put(
          "name", Map.of("castellan.amqp.node.name", RabbitLayout.name(brokers.get(0))));
      broker.mistakes.put("no-amqp", Map.of("castellan.amqp.enable", "false"));
    }
    return brokers;
  }

  private static void defineBroker(
      Site site, Machine broker, boolean hasMetadata, String... logDirs) {
    List<String> paths = new ArrayList<>();
    for (String name : logDirs) {
      paths.add(broker.addVolume(name, hasMetadata && paths.isEmpty()));
    }
    int count = site.withRole(broker.role).size();
    Map<String, String> config = broker.config;
    config.put("log.dirs", String.join(",", paths));
    config.put("listeners", "PLAINTEXT://" + HOST + broker.port("kafka"));
    config.put(
        "advertised.listeners",
        "PLAINTEXT://"
            + HOST
            + site.network.sharedRoute(request -> caller(site, request), broker, "kafka"));
    config.put("auto.create.topics.enable", "false");
    config.put("controlled.shutdown.enable", "false");
    config.put("offsets.topic.num.partitions", "1");
    config.put("offsets.topic.replication.factor", Integer.toString(count));
    config.put("replica.lag.time.max.ms", SESSION_MS);
    config.put("castellan.unclean.recovery.timeout.ms", SESSION_MS);
    config.put("replica.fetch.backoff.ms", "200");
    config.put("log.index.size.max.bytes", "4096");
    config.put("log.segment.delete.delay.ms", "0");
    if (paths.size() > 1) {
      broker.mistakes.put("first-dir-only", Map.of("log.dirs", paths.get(0)));
      broker.mistakes.put("second-dir-only", Map.of("log.dirs", paths.get(1)));
      broker.mistakes.put("dir-order", Map.of("log.dirs", paths.get(1) + "," + paths.get(0)));
    }
  }

  private static void defineKraft(Site site, Machine node, String roles, List<Machine> voters) {
    Map<String, String> config = node.config;
    config.put("process.roles", roles);
    config.put("controller.listener.names", "CONTROLLER");
    config.put(
        "controller.quorum.voters",
        voters.stream()
            .map(voter -> voter.id + "@" + HOST + site.network.route(node, voter, "controller"))
            .collect(Collectors.joining(",")));
    config.put("broker.session.timeout.ms", SESSION_MS);
    config.put("broker.heartbeat.interval.ms", "300");
    if (voters.contains(node)) {
      config.merge(
          "listeners", "CONTROLLER://" + HOST + node.port("controller"), (a, b) -> a + "," + b);
    }
    defineId(site, node, "node.id");
  }

  private static void defineId(Site site, Machine node, String key) {
    node.config.put(key, Integer.toString(node.id));
    int wrong = site.withRole(node.role).size() > 1 ? node.id - 1 : 9;
    node.mistakes.put("id", Map.of(key, Integer.toString(wrong)));
  }

  private static @Nullable Machine caller(Site site, String request) {
    Matcher id = CALLER.matcher(request);
    return id.find() ? site.machines.get(Integer.parseInt(id.group(1)) - 1) : null;
  }
}
