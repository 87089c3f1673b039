package io.castellan.server.startup;

import static io.castellan.server.config.env.FakeContainer.variables;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.Node;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.env.FakeContainer;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import javax.security.auth.login.Configuration;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Starts servers from the environment variables of typical Docker Compose files, and tests the
 * servers with the Apache Kafka and ZooKeeper clients.
 */
@Timeout(120)
@Tag("slow")
class StartupFromEnvVarsTest {
  private final Path directory;
  private final Deque<Node> nodes = new ArrayDeque<>();
  private final int zooKeeperPort = FreePorts.free();
  private final int clientPort = FreePorts.free();
  private final int otherPort = FreePorts.free();

  StartupFromEnvVarsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @AfterEach
  void stop() {
    while (!nodes.isEmpty()) {
      nodes.pop().close();
    }
    Configuration.setConfiguration(null);
  }

  @Test
  void theVariablesForMqttAndStompAddToThePluginsFile() throws Exception {
    FakeContainer container = container("devices");
    container.write("/etc/rabbitmq/enabled_plugins", "[rabbitmq_shovel].");
    for (String protocol : List.of("mqtt", "stomp")) {
      Map<String, String> variables =
          Map.of(
              "CASTELLAN_" + protocol.toUpperCase(Locale.ROOT) + "_ENABLE",
              "true",
              "SYS_PREFIX",
              container.root().toString());
      var loader =
          new EnvVarConfigLoader(
              List.of(), variables, container.systemProperties(), container.root());

      assertEquals(
          Set.of("rabbitmq_shovel", "rabbitmq_" + protocol, "rabbitmq_web_" + protocol),
          Objects.requireNonNull(loader.config().amqp()).plugins());
    }
  }

  @Test
  void serversStartedFromConfluentVariablesUseTlsAndStoreDataOnMountedVolumes() throws Exception {
    FakeContainer zooKeeper = container("zk", "/var/lib/zookeeper/data", "/var/lib/zookeeper/log");
    FakeContainer kafka = container("kafka", "/var/lib/kafka/data");
    kafka.write("/etc/kafka/secrets/creds", TestKeyStoreGenerator.PASSWORD + "\n");
    Path store =
        TestKeyStoreGenerator.make(
            kafka.path("/etc/kafka/secrets/kafka.jks"), "CN=kafka", "dns:localhost");

    start(zooKeeper, "ZOOKEEPER_CLIENT_PORT=$ZOOKEEPER\nZOOKEEPER_TICK_TIME=2000");
    start(
        kafka,
        """
        KAFKA_BROKER_ID=1
        KAFKA_ZOOKEEPER_CONNECT=localhost:$ZOOKEEPER
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,SSL_HOST:SSL
        KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:$OTHER,SSL_HOST://localhost:$CLIENT
        KAFKA_SSL_KEYSTORE_FILENAME=kafka.jks
        KAFKA_SSL_KEYSTORE_CREDENTIALS=creds
        KAFKA_SSL_KEY_CREDENTIALS=creds
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
        KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
        KAFKA_METRIC_REPORTERS=io.confluent.metrics.reporter.ConfluentMetricsReporter
        KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR=1
        CONFLUENT_METRICS_REPORTER_BOOTSTRAP_SERVERS=localhost:$OTHER
        KAFKA_LOG4J_LOGGERS=kafka.controller=INFO
        KAFKA_JMX_PORT=9101
        """);

    assertProducesAndConsumes(
        Map.of(
            "security.protocol",
            "SSL",
            "ssl.truststore.location",
            store.toString(),
            "ssl.truststore.password",
            TestKeyStoreGenerator.PASSWORD));
    assertTrue(Files.exists(kafka.path("/var/lib/kafka/data/greetings-0")));
    assertTrue(Files.exists(zooKeeper.path("/var/lib/zookeeper/log/version-2/log.1")));
  }

  @Test
  void startsCombinedKraftNodeFromApacheImageVariables() throws Exception {
    start(
        container("kafka"),
        """
        CLUSTER_ID=4L6g3nShT-eMCtK--X86sw
        KAFKA_NODE_ID=1
        KAFKA_PROCESS_ROLES=broker,controller
        KAFKA_LISTENERS=PLAINTEXT://localhost:$CLIENT,CONTROLLER://localhost:$OTHER
        KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:$CLIENT
        KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
        KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:$OTHER
        KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
        """);

    assertProducesAndConsumes(Map.of());
    try (Admin admin = Admin.create(clientConfig(Map.of()))) {
      assertEquals("4L6g3nShT-eMCtK--X86sw", admin.describeCluster().clusterId().get());
    }
  }

  @Test
  void brokerCreatesTopicsListedInWurstmeisterCreateTopicsVariable() throws Exception {
    FakeContainer zooKeeper = container("zk", "/data", "/datalog");
    start(zooKeeper, "ZOO_MY_ID=1\nZOO_SERVERS=server.1=localhost:2888:3888;$ZOOKEEPER");
    String broker =
        """
        KAFKA_ADVERTISED_HOST_NAME=localhost
        KAFKA_ZOOKEEPER_CONNECT=localhost:$ZOOKEEPER
        KAFKA_CREATE_TOPICS=orders:3:1,state:1:1:compact,replicated:1:2
        KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0
        """;
    start(container("kafka1", "/kafka"), broker + "KAFKA_PORT=$CLIENT");

    try (Admin admin = Admin.create(clientConfig(Map.of()))) {
      TopicDescription orders =
          admin.describeTopics(List.of("orders")).allTopicNames().get().values().iterator().next();
      assertEquals(3, orders.partitions().size());
      ConfigResource state = new ConfigResource(ConfigResource.Type.TOPIC, "state");
      Config config = admin.describeConfigs(List.of(state)).all().get().values().iterator().next();
      assertEquals("compact", config.get("cleanup.policy").value());
      assertFalse(admin.listTopics().names().get().contains("replicated"));
      assertProducesAndConsumes(Map.of());

      start(container("kafka2", "/kafka"), broker + "KAFKA_PORT=$OTHER");
      Await.strictly(
          "the replicated topic", () -> admin.listTopics().names().get().contains("replicated"));
    }
    assertEquals("1\n", Files.readString(zooKeeper.path("/data/myid")));
  }

  @Test
  void bitnamiVariablesEnableSaslForKafkaAndZooKeeper() throws Exception {
    start(
        container("both", "/bitnami"),
        """
        ZOO_PORT_NUMBER=$ZOOKEEPER
        ZOO_ENABLE_AUTH=yes
        ZOO_SERVER_USERS=kafka
        ZOO_SERVER_PASSWORDS=zk-secret
        KAFKA_CFG_ZOOKEEPER_CONNECT=localhost:$ZOOKEEPER
        KAFKA_ZOOKEEPER_PROTOCOL=SASL
        KAFKA_ZOOKEEPER_USER=kafka
        KAFKA_ZOOKEEPER_PASSWORD=zk-secret
        KAFKA_CFG_LISTENERS=INTERNAL://localhost:$OTHER,CLIENT://localhost:$CLIENT
        KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT
        KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512
        KAFKA_CFG_OFFSETS_TOPIC_NUM_PARTITIONS=1
        KAFKA_CFG_GROUP_INITIAL_REBALANCE_DELAY_MS=0
        KAFKA_INTER_BROKER_USER=broker
        KAFKA_INTER_BROKER_PASSWORD=broker-secret
        KAFKA_CLIENT_USERS=alice,bob
        KAFKA_CLIENT_PASSWORDS=alice-secret,bob-secret
        """);

    assertProducesAndConsumes(sasl("SCRAM-SHA-256", "bob", "bob-secret"));
    try (Admin alice = Admin.create(clientConfig(sasl("PLAIN", "alice", "alice-secret")));
        Admin stranger = Admin.create(clientConfig(sasl("PLAIN", "user", "bitnami")))) {
      assertTrue(alice.listTopics().names().get().contains("greetings"));
      ExecutionException refused =
          assertThrows(ExecutionException.class, () -> stranger.listTopics().names().get());
      assertInstanceOf(SaslAuthenticationException.class, refused.getCause());
    }
    ZKClientConfig anonymous = new ZKClientConfig();
    anonymous.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + zooKeeperPort, 30_000, event -> {}, anonymous);
    try {
      assertThrows(
          KeeperException.SessionClosedRequireAuthException.class,
          () -> client.getChildren("/", false));
    } finally {
      client.close();
    }
  }

  @Test
  void bitnamiBrokerJoinsControllerWithScram() throws Exception {
    String common =
        """
        KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=1@localhost:$OTHER
        KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT
        KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=SCRAM-SHA-512
        KAFKA_CONTROLLER_PASSWORD=secret
        """;

    startControllerAndBroker(common);
  }

  @Test
  void anonymousBrokerJoinsControllerThatAllowsEveryone() throws Exception {
    startControllerAndBroker(
        """
        CLUSTER_ID="quoted"
        KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=1@localhost:$OTHER
        KAFKA_CFG_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        KAFKA_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true
        """);
  }

  private void startControllerAndBroker(String common) throws Exception {
    start(
        container("controller"),
        common
            + "KAFKA_CFG_NODE_ID=1\nKAFKA_CFG_PROCESS_ROLES=controller\n"
            + "KAFKA_CFG_LISTENERS=CONTROLLER://localhost:$OTHER");
    start(
        container("broker"),
        common
            + "KAFKA_CFG_NODE_ID=2\nKAFKA_CFG_PROCESS_ROLES=broker\n"
            + "KAFKA_CFG_LISTENERS=PLAINTEXT://localhost:$CLIENT");
    try (Admin admin = Admin.create(clientConfig(Map.of()))) {
      assertEquals(2, admin.describeCluster().nodes().get().iterator().next().id());
    }
  }

  /** The store's password has two backslashes in the first case, and one in the second. */
  @ParameterizedTest
  @CsvSource({"pass\\\\word", "pass\\word"})
  void keyStoreOpensWithLiteralOrEscapedPassword(String password) throws Exception {
    Path file = TestKeyStoreGenerator.make(directory.resolve("a.p12"), "CN=a", "dns:localhost");
    char[] old = TestKeyStoreGenerator.PASSWORD.toCharArray();
    KeyStore store = KeyStore.getInstance(file.toFile(), old);
    String alias = store.aliases().nextElement();
    store.setKeyEntry(
        alias, store.getKey(alias, old), password.toCharArray(), store.getCertificateChain(alias));
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, password.toCharArray());
    }
    Map<String, String> environment =
        variables(
            "KAFKA_LISTENERS=PLAINTEXT://:1,SSL://:2\nKAFKA_SSL_KEYSTORE_PASSWORD=pass\\\\word\n"
                + "KAFKA_SSL_KEYSTORE_LOCATION="
                + file);
    FakeContainer container = container("kafka");

    ServerConfig config =
        new EnvVarConfigLoader(
                List.of(), environment, container.systemProperties(), container.root())
            .config();

    assertEquals(
        password,
        Objects.requireNonNull(config.broker())
            .settings()
            .originals()
            .get("ssl.keystore.password"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "KAFKA_NUM_PARTITIONS=many | KAFKA_NUM_PARTITIONS: Invalid value many",
        "KAFKA_ADVERTISED_LISTENERS=localhost | KAFKA_ADVERTISED_LISTENERS: ",
        "KAFKA_LISTENERS=SSL://:1 KAFKA_SSL_KEYSTORE_LOCATION=/no/such/file"
            + " KAFKA_INTER_BROKER_LISTENER_NAME=SSL | KAFKA_SSL_KEYSTORE_LOCATION: ",
        "KAFKA_LOG_DIRS=/dev/null/logs | KAFKA_LOG_DIRS: log.dirs: /dev/null/logs cannot be"
            + " created",
        "KAFKA_AUTHORIZER_CLASS_NAME=com.example.Custom | KAFKA_AUTHORIZER_CLASS_NAME: ",
        "ZOO_TICK_TIME=soon | ZOO_TICK_TIME: Invalid value soon",
        "ZOO_SNAPCOUNT=x | ZOO_SNAPCOUNT: Invalid value x"
      })
  void invalidVariableFailsStartupWithItsNameBeforeAnyFileIsWritten(
      String variables, String expected) throws Exception {
    FakeContainer container = new FakeContainer(directory);

    ConfigException error =
        assertThrows(
            ConfigException.class,
            () -> start(container, "ZOO_MY_ID=1\n" + variables.replace(' ', '\n')));

    assertTrue(String.valueOf(error.getMessage()).startsWith(expected), error.getMessage());
    try (Stream<Path> files = Files.list(directory)) {
      assertNull(files.findAny().orElse(null));
    }
  }

  private FakeContainer container(String name, String... volumes) throws Exception {
    FakeContainer container = new FakeContainer(directory.resolve(name));
    container.mount(volumes);
    return container;
  }

  private void start(FakeContainer container, String lines) throws Exception {
    Map<String, String> environment =
        variables(
            lines
                .replace("$ZOOKEEPER", Integer.toString(zooKeeperPort))
                .replace("$CLIENT", Integer.toString(clientPort))
                .replace("$OTHER", Integer.toString(otherPort)));
    EnvVarConfigLoader loader =
        new EnvVarConfigLoader(
            List.of(), environment, container.systemProperties(), container.root());
    loader.writeFiles();
    ServerConfig config = loader.config();
    KraftConfig kraft = config.kraft();
    nodes.push(kraft == null ? Node.start(config.zooKeeper(), config.broker()) : Node.start(kraft));
  }

  private static Map<String, String> sasl(String mechanism, String user, String password) {
    String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    return Map.of(
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        mechanism,
        "sasl.jaas.config",
        "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
            .formatted(module, user, password));
  }

  private Map<String, Object> clientConfig(Map<String, String> security) {
    Map<String, Object> config = new HashMap<>(security);
    config.put("bootstrap.servers", "localhost:" + clientPort);
    return config;
  }

  private void assertProducesAndConsumes(Map<String, String> security) throws Exception {
    Map<String, Object> config = clientConfig(security);
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("greetings", "hello")).get();
    }
    config.putAll(
        Map.of("group.id", "readers", "auto.offset.reset", "earliest", "fetch.max.wait.ms", "50"));
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("greetings"));
      List<String> values = new ArrayList<>();
      while (values.isEmpty()) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
      }
      assertEquals(List.of("hello"), values);
    }
  }
}
