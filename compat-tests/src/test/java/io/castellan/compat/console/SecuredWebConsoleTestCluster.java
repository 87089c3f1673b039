package io.castellan.compat.console;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A test cluster of three processes. Each runs a ZooKeeper server, a broker with SASL and ACLs
 * enabled, and the web console. The user {@code admin} is a super user. The users {@code operator}
 * and {@code guest} start without ACLs. A broker that is down fires an alert, and so does a lag
 * above 50 in the group {@code stalled}.
 */
final class SecuredWebConsoleTestCluster implements AutoCloseable {
  static final List<Integer> IDS = List.of(1, 2, 3);

  private static final String ADMIN_LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=admin"
          + " password=\"admin-secret\"";

  private record Ports(int client, int quorum, int election, int kafka, int console) {}

  private final Path directory;
  private final String webhookUrl;
  private final List<Ports> ports = new ArrayList<>();
  private final Map<Integer, TestServer> running = new TreeMap<>();

  SecuredWebConsoleTestCluster(Path directory, String webhookUrl) throws IOException {
    this.directory = directory;
    this.webhookUrl = webhookUrl;
    while (ports.size() < IDS.size()) {
      ports.add(
          new Ports(
              FreePorts.free(),
              FreePorts.free(),
              FreePorts.free(),
              FreePorts.free(),
              FreePorts.free()));
    }
    for (int id : IDS) {
      writeConfig(id);
    }
    try {
      IDS.forEach(this::launch);
      IDS.forEach(this::awaitReady);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void writeConfig(int id) throws IOException {
    Path home = home(id);
    Files.writeString(
        Files.createDirectories(home.resolve("zookeeper")).resolve("myid"), id + "\n");
    List<String> zooCfg =
        new ArrayList<>(
            List.of(
                "dataDir=" + home.resolve("zookeeper"),
                "clientPort=" + ports(id).client(),
                "clientPortAddress=127.0.0.1",
                "tickTime=1000",
                "initLimit=30",
                "syncLimit=15",
                "forceSync=no",
                "admin.enableServer=false",
                "4lw.commands.whitelist=*"));
    for (int peer : IDS) {
      zooCfg.add(
          "server.%d=127.0.0.1:%d:%d"
              .formatted(peer, ports(peer).quorum(), ports(peer).election()));
    }
    Files.write(home.resolve("zoo.cfg"), zooCfg);
    Files.write(
        home.resolve("client.properties"),
        List.of(
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            "sasl.jaas.config=" + ADMIN_LOGIN + ";"));
    Files.write(
        home.resolve("server.properties"),
        List.of(
            "broker.id=" + id,
            "log.dirs=" + home.resolve("kafka"),
            "listeners=SASL_PLAINTEXT://127.0.0.1:" + ports(id).kafka(),
            "zookeeper.connect=" + zooKeeperConnect(),
            "zookeeper.session.timeout.ms=8000",
            "security.inter.broker.protocol=SASL_PLAINTEXT",
            "sasl.enabled.mechanisms=PLAIN",
            "sasl.mechanism.inter.broker.protocol=PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config="
                + ADMIN_LOGIN
                + " user_admin=\"admin-secret\" user_guest=\"guest-secret\""
                + " user_operator=\"operator-secret\";",
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
            "super.users=User:admin",
            "default.replication.factor=3",
            "offsets.topic.num.partitions=3",
            "share.coordinator.state.topic.num.partitions=1",
            "group.initial.rebalance.delay.ms=0",
            "auto.leader.rebalance.enable=false",
            "controlled.shutdown.enable=false",
            "castellan.console.listener=127.0.0.1:" + ports(id).console(),
            "castellan.console.history.interval.ms=2000",
            "castellan.console.alert.webhook.url=" + webhookUrl,
            "castellan.console.alert.problems=broker_down,high_lag",
            "castellan.console.alert.lag.thresholds=stalled:50",
            "castellan.console.alert.hold.ms=0",
            "castellan.console.command.config=" + home.resolve("client.properties")));
  }

  private void launch(int id) {
    TestServer process =
        CastellanLauncher.run(
            home(id),
            ReadinessProbe.http(ports(id).console(), "/health/live"),
            List.of(
                "--zoo-cfg",
                home(id).resolve("zoo.cfg").toString(),
                "--server-properties",
                home(id).resolve("server.properties").toString()));
    running.put(id, process);
  }

  private void awaitReady(int id) {
    ReadinessProbe ready = ReadinessProbe.http(ports(id).console(), "/health/ready");
    Await.until("node " + id + " to become ready", Duration.ofMinutes(2), ready::isReady);
  }

  void kill(int id) {
    Objects.requireNonNull(running.remove(id)).kill();
  }

  void restart(int id) {
    launch(id);
    awaitReady(id);
  }

  /** Returns what a running node has logged. */
  String log(int id) {
    return Objects.requireNonNull(running.get(id)).output();
  }

  String consoleUrl(int id) {
    return "http://127.0.0.1:" + ports(id).console();
  }

  String zooKeeperConnect() {
    return ports.stream()
        .map(node -> "127.0.0.1:" + node.client())
        .collect(Collectors.joining(","));
  }

  /** Returns the config of a Kafka client that logs in as the super user. */
  Map<String, Object> clientConfig() {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", "127.0.0.1:" + ports(1).kafka());
    config.put("security.protocol", "SASL_PLAINTEXT");
    config.put("sasl.mechanism", "PLAIN");
    config.put("sasl.jaas.config", ADMIN_LOGIN + ";");
    return config;
  }

  private Ports ports(int id) {
    return ports.get(id - 1);
  }

  private Path home(int id) {
    return directory.resolve("node-" + id);
  }

  @Override
  public void close() {
    running.values().forEach(TestServer::kill);
  }
}
