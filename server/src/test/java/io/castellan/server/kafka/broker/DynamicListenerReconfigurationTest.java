package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding, moving and removing listeners while the broker runs (KIP-226). */
@Tag("slow")
@Tag("both-modes")
class DynamicListenerReconfigurationTest {
  private static final ConfigResource BROKER_0 =
      new ConfigResource(ConfigResource.Type.BROKER, "0");

  @TempDir Path dir;
  private final String otherAddress = "127.0.0.1:" + FreePorts.free();
  private SingleBrokerTestCluster broker;
  private Admin admin;

  @BeforeEach
  void start() throws Exception {
    broker =
        new SingleBrokerTestCluster(
            dir, Map.of("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT"));
    admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
    admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get(60, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() {
    admin.close();
    broker.close();
  }

  @Test
  void clientsOfUnchangedListenerKeepTheirConnections() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      send(producer);
      double connections = connections(producer);
      for (int round = 0; round < 2; round++) {
        set("listeners", "PLAINTEXT://" + broker.bootstrap() + ",OUT://" + otherAddress);
        awaitAddress(otherAddress, otherAddress);
        try (Socket client = connect(otherAddress)) {
          awaitAccepted(client);
          set("listeners", "PLAINTEXT://" + broker.bootstrap());
          assertClosedByBroker(client);
        }
        assertThrows(ConnectException.class, () -> connect(otherAddress).close());
        send(producer);
      }
      assertEquals(connections, connections(producer));
    }
  }

  @Test
  void dynamicallyChangedListenerPortIsUsedAndSurvivesRestart() throws Exception {
    String before = broker.bootstrap();
    try (KafkaProducer<String, String> producer = producer()) {
      send(producer);
      set("listeners", "PLAINTEXT://" + otherAddress);
      awaitAddress(otherAddress, otherAddress);
      send(producer);
      assertThrows(ConnectException.class, () -> connect(before).close());
      Await.strictly(
          "the producer to learn the new address",
          () -> producer.partitionsFor("t").get(0).leader().port() == port(otherAddress));
      // Occupy the port from server.properties, to check that the broker restarts on its
      // dynamically configured port.
      int port = port(before);
      try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        assertEquals(port, taken.getLocalPort());
        broker.restart();
        awaitAddress(otherAddress, otherAddress);
        send(producer);
      }
    }
  }

  @Test
  void portCanBeReusedUnderAnotherListenerName() throws Exception {
    String unchanged = "PLAINTEXT://" + broker.bootstrap();
    set("listeners", unchanged + ",OUT://" + otherAddress);
    awaitAddress(otherAddress, otherAddress);
    set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT,NEW:PLAINTEXT");
    set("listeners", unchanged + ",NEW://" + otherAddress);
    set("advertised.listeners", unchanged + ",NEW://localhost:" + port(otherAddress));
    awaitAddress(otherAddress, "localhost:" + port(otherAddress));
  }

  /**
   * When a listener is removed and quickly added again with another protocol, the broker may see
   * only the final config. It must still close the old connections and reopen the port.
   */
  @Test
  @NeedsZooKeeper
  void changingListenerSecurityProtocolClosesItsConnections() throws Exception {
    String both = "PLAINTEXT://" + broker.bootstrap() + ",OUT://" + otherAddress;
    set("listeners", both);
    awaitAddress(otherAddress, otherAddress);
    ZooKeeper zooKeeper = new ZooKeeper(broker.zooKeeperConnect(), 10_000, event -> {});
    try (Socket client = connect(otherAddress)) {
      awaitAccepted(client);
      String settings =
          """
          {"version":1,"config":{
          "listener.security.protocol.map":"PLAINTEXT:PLAINTEXT,OUT:SASL_PLAINTEXT",
          "listener.name.out.sasl.enabled.mechanisms":"SCRAM-SHA-256",
          "listeners":"%s"}}
          """;
      zooKeeper.setData(
          "/config/brokers/0", settings.formatted(both).getBytes(StandardCharsets.UTF_8), -1);
      // Changing an unrelated config makes the broker reload its config from ZooKeeper.
      set("log.cleaner.backoff.ms", "9000");
      assertClosedByBroker(client);
    } finally {
      zooKeeper.close();
    }
    awaitOpen(otherAddress);
  }

  @Test
  void rejectsMovingListenerToPortAlreadyInUse() throws Exception {
    try (ServerSocket taken =
        new ServerSocket(port(otherAddress), 1, InetAddress.getLoopbackAddress())) {
      ExecutionException failure =
          assertThrows(
              ExecutionException.class,
              () -> set("listeners", "PLAINTEXT://127.0.0.1:" + taken.getLocalPort()));
      assertInstanceOf(InvalidRequestException.class, failure.getCause());
      String message = String.valueOf(failure.getMessage());
      assertTrue(message.contains("Cannot listen on " + otherAddress + " ("), message);
    }
    awaitAddress(broker.bootstrap(), broker.bootstrap());
  }

  private void set(String name, String value) throws Exception {
    set(Map.of(name, value));
  }

  private void set(Map<String, String> settings) throws Exception {
    List<AlterConfigOp> changes =
        settings.entrySet().stream()
            .map(entry -> new ConfigEntry(entry.getKey(), entry.getValue()))
            .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
            .toList();
    admin.incrementalAlterConfigs(Map.of(BROKER_0, changes)).all().get(60, TimeUnit.SECONDS);
  }

  /** Exchanges a request, because closing a listener resets the connections in its accept queue. */
  private static void awaitAccepted(Socket client) throws IOException {
    byte[] apiVersionsV0 = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, -1, -1};
    client.setSoTimeout(60_000);
    client.getOutputStream().write(apiVersionsV0);
    DataInputStream in = new DataInputStream(client.getInputStream());
    in.skipNBytes(in.readInt());
  }

  private static void assertClosedByBroker(Socket client) throws IOException {
    client.setSoTimeout(60_000);
    assertEquals(-1, client.getInputStream().read(), "the removed listener closes its connections");
  }

  private static void awaitOpen(String address) {
    Await.eventually(() -> connect(address).close());
  }

  /**
   * Waits until a client that bootstraps from {@code bootstrap} receives {@code expected} as the
   * broker's address.
   */
  private static void awaitAddress(String bootstrap, String expected) {
    Await.strictly(
        "the address " + expected,
        () -> {
          try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            return admin.describeCluster().nodes().get(60, TimeUnit.SECONDS).stream()
                .anyMatch(node -> expected.equals(node.host() + ":" + node.port()));
          }
        });
  }

  private KafkaProducer<String, String> producer() {
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers",
            broker.bootstrap(),
            "metadata.max.age.ms",
            500,
            // Disable rebootstrapping: during the restart the producer could return to the old
            // address, which never responds.
            "metadata.recovery.strategy",
            "none"),
        new StringSerializer(),
        new StringSerializer());
  }

  private static void send(KafkaProducer<String, String> producer) throws Exception {
    producer.send(new ProducerRecord<>("t", "a record")).get(60, TimeUnit.SECONDS);
  }

  private static double connections(KafkaProducer<?, ?> producer) {
    return producer.metrics().entrySet().stream()
        .filter(metric -> metric.getKey().name().equals("connection-creation-total"))
        .mapToDouble(metric -> (Double) metric.getValue().metricValue())
        .sum();
  }

  private static Socket connect(String address) throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), port(address));
  }

  private static int port(String address) {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }
}
