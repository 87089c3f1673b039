package io.castellan.compat.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.server.Node;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The health checks of nodes in this JVM, whose links to each other fail while clients get in. */
@ZooKeeperOnly
class NetworkHealthTest {
  private final Closer resources = new Closer();
  private final List<String> consoles = new ArrayList<>();
  private final List<BlackholeProxy> proxies = new ArrayList<>();
  private final List<BlackholeProxy> controlProxies = new ArrayList<>();
  private final List<String> addresses = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private final Path directory;

  NetworkHealthTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @AfterEach
  void stop() {
    resources.close();
  }

  @Test
  void brokerThatTheControllerDoesNotReachGivesNoAllClear() throws Exception {
    startBrokers(id -> Map.of());
    String viaStale = "--bootstrap-server " + addresses.get(2);
    expect(0, "HEALTHY", viaStale + " --wait 60");
    assertEquals("can stop", canStop(2));

    proxies.get(2).dropAllTraffic();
    // The write succeeds when the leader is alone in the ISR, which the controller cannot tell it.
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", addresses.get(0), "enable.idempotence", "false"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("t", "record")).get();
    }

    String needed = "cannot stop now: t-0 would have 0 of 3 replicas in sync, and needs 1";
    assertEquals(needed, canStop(2));
    expect(1, needed, viaStale + " --can-stop broker:2");
    String report = expect(3, "It lags behind broker 0 on topic t", viaStale);
    assertTrue(report.contains("1 partition is under-replicated"), report);
    assertEquals(report, expect(3, "stale_metadata", "--bootstrap-server " + addresses.get(1)));
  }

  @Test
  void brokerThatItsPeersCannotCallIsNoSuccessor() throws Exception {
    startBrokers(id ->
        Map.of(
            "control.plane.listener.name", "CONTROL", "min.insync.replicas", id == 1 ? "3" : "1"));
    String target = "--bootstrap-server " + addresses.get(1);
    expect(0, "HEALTHY", target + " --wait 60");
    // Only broker 1 needs all replicas, and it would lead next.
    String strict = "no redundancy: t-0 would have 2 of 3 replicas in sync, and needs 3";
    assertEquals(strict, canStop(2));
    expect(3, strict, "--bootstrap-server " + addresses.get(0) + " --can-stop broker:2");

    try (Admin admin = Admin.create(Map.of("bootstrap.servers", addresses.get(0)))) {
      var own =
          new AlterConfigOp(new ConfigEntry("min.insync.replicas", "1"), AlterConfigOp.OpType.SET);
      var topic = new ConfigResource(ConfigResource.Type.TOPIC, "t");
      admin.incrementalAlterConfigs(Map.of(topic, List.of(own))).all().get();
    }
    Await.eventually(() -> expect(0, "can stop", target + " --can-stop broker:2"));

    proxies.get(1).refuseNewConnections();

    String link = "broker 0 cannot connect to broker 1";
    Await.eventually(() -> assertTrue(canStop(2).endsWith(link)));
    expect(1, link, target + " --can-stop broker:2");
    expect(3, "WARNING: Broker 0 cannot connect to broker 1", target);
    expect(0, "can stop", target + " --can-stop broker:1");

    controlProxies.get(0).refuseNewConnections();
    Await.eventually(() -> expect(3, "Broker 2 cannot connect to broker 0", target));
  }

  @ParameterizedTest
  @ValueSource(strings = {"%d:%d", "%2$d:%1$d"})
  void ensembleLeaderIsNeededWhileItsFollowersCannotReachEachOther(String ports) throws Exception {
    // Server 2 joins last, so it follows. Only it uses the proxies, which are in front of either
    // the election ports or the quorum ports.
    Map<String, String> config =
        new HashMap<>(Map.of("initLimit", "10", "syncLimit", "5", "preAllocSize", "64"));
    Map<String, String> proxied = new HashMap<>();
    for (int id = 0; id < 3; id++) {
      int direct = FreePorts.free();
      int behind = FreePorts.free();
      proxies.add(resources.add(new BlackholeProxy(behind)));
      addresses.add("127.0.0.1:" + FreePorts.free());
      String line = "127.0.0.1:" + ports + ";" + addresses.get(id);
      config.put("server." + id, line.formatted(direct, behind));
      proxied.put("server." + id, line.formatted(direct, id < 2 ? proxies.get(id).port() : behind));
    }
    String target = "--zookeeper " + String.join(",", addresses);
    for (int id = 0; id < 3; id++) {
      if (id == 2) {
        Await.eventually(() -> expect(3, "ZooKeeper server 2 is down", target));
        config.putAll(proxied);
      }
      Path data = Files.createDirectory(directory.resolve("zk" + id));
      Files.writeString(data.resolve("myid"), id + "\n");
      config.put("dataDir", data.toString());
      resources.add(Node.start(ZooCfg.of(withProbes(config), Map.of()), null));
    }
    expect(0, "HEALTHY", target + " --wait 60");
    Await.eventually(() -> assertEquals("can stop", canStop(1)));

    proxies.get(0).refuseNewConnections();

    String needed =
        "cannot stop now: the quorum would be lost, because voter 2 cannot connect to voter 0";
    Await.eventually(() -> assertEquals(needed, canStop(1)));
    expect(1, needed, target + " --can-stop zookeeper:1");
    expect(3, "WARNING: ZooKeeper server 2 cannot connect to server 0", target);
    assertEquals("can stop", canStop(0));
    expect(0, "can stop", target + " --can-stop zookeeper:2");
  }

  /** Starts brokers that call each other through proxies. Broker 0 is the controller. */
  private void startBrokers(IntFunction<Map<String, String>> extra) throws Exception {
    String zooKeeper = Integer.toString(FreePorts.free());
    Map<String, String> zooCfg =
        Map.of(
            "dataDir",
            directory.resolve("zk").toString(),
            "clientPortAddress",
            "127.0.0.1",
            "clientPort",
            zooKeeper,
            "preAllocSize",
            "64");
    resources.add(Node.start(ZooCfg.of(zooCfg, Map.of()), null));
    for (int id = 0; id < 3; id++) {
      int port = FreePorts.free();
      proxies.add(resources.add(new BlackholeProxy(port)));
      addresses.add("127.0.0.1:" + FreePorts.free());
      int control = FreePorts.free();
      controlProxies.add(resources.add(new BlackholeProxy(control)));
      String listeners = "CLIENT://%s,PEER://127.0.0.1:%d,CONTROL://127.0.0.1:%d";
      Map<String, String> config = new HashMap<>(extra.apply(id));
      config.putAll(
          Map.of(
              "broker.id",
              Integer.toString(id),
              "log.dirs",
              directory.resolve("broker" + id).toString(),
              "zookeeper.connect",
              "127.0.0.1:" + zooKeeper,
              "listeners",
              listeners.formatted(addresses.get(id), port, control),
              "advertised.listeners",
              listeners.formatted(
                  addresses.get(id), proxies.get(id).port(), controlProxies.get(id).port()),
              "listener.security.protocol.map",
              "CLIENT:PLAINTEXT,PEER:PLAINTEXT,CONTROL:PLAINTEXT",
              "inter.broker.listener.name",
              "PEER",
              "controlled.shutdown.enable",
              "false",
              "replica.lag.time.max.ms",
              "3000"));
      resources.add(Node.start(null, BrokerConfig.of(withProbes(config))));
    }
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", addresses.get(0)))) {
      admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(2, 1, 0))))).all().get();
    }
  }

  private Map<String, String> withProbes(Map<String, String> config) {
    String listener = "127.0.0.1:" + FreePorts.free();
    consoles.add(listener);
    Map<String, String> all = new HashMap<>(config);
    all.put("castellan.console.listener", listener);
    all.put("castellan.console.ui.enabled", "false");
    return all;
  }

  private String canStop(int id) throws Exception {
    URI probe = URI.create("http://" + consoles.get(id) + "/health/can-stop");
    return http.send(HttpRequest.newBuilder(probe).build(), BodyHandlers.ofString()).body().strip();
  }

  private static String expect(int exitCode, String text, String options) throws Exception {
    // The machine's disk may be nearly full.
    String ignored = options.contains("--can-stop") ? "" : " --ignore log_dir_filling";
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, true, UTF_8);
    var err = new PrintStream(new ByteArrayOutputStream(), true, UTF_8);
    int actual =
        CommandTree.run(
            List.of(("health " + options + ignored).split(" ", -1)),
            new Terminal(InputStream.nullInputStream(), out, err, false, false),
            Map.of());
    String output = bytes.toString(UTF_8);
    assertEquals(exitCode, actual, output);
    assertTrue(output.contains(text), output);
    return output;
  }
}
