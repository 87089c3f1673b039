package io.castellan.server.strimzi;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.service.BrokerService;
import io.castellan.server.service.ControllerService;
import io.castellan.server.service.NodeHealth;
import io.castellan.server.service.Service;
import io.castellan.server.startup.ServerConfig;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts nodes from files like those that the operator mounts. */
class StrimziPodTest {
  private static final String CLUSTER_ID = "-kV3s2QeRwKx0p7ZbT1mAg";
  private static final String LOG = "__cluster_metadata-0";
  private static final String ALLOW_LIST = "prometheus.metrics.reporter.allowlist";
  private static final String ALLOWED =
      "kafka_cluster_partition.*,kafka_controller_kafkacontroller.*,kafka_controller_controllerstats_uncleanleaderelectionspersec,"
          + "kafka_log_log_size,kafka_log_logmanager.*,kafka_network_requestmetrics.*,kafka_network_socketserver_networkprocessoravgidlepercent,"
          + "kafka_server_brokertopicmetrics.*,kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent,"
          + "kafka_server_kafkaserver_linux.*,kafka_server_raft.*,kafka_server_replicamanager.*,kafka_server_socket_server.*";

  /** The series of the Kafka and KRaft dashboards for Strimzi's reporter, and of its alerts. */
  private static final String DASHBOARDS =
      """
      jvm_ gc_collection_seconds_count gc_collection_seconds_sum memory_used_bytes threads_current
      process_ open_fds
      kafka_cluster_partition_ atminisr replicascount underminisr
      kafka_controller_ controllerstats_uncleanleaderelectionspersec_total
      kafka_controller_kafkacontroller_ activecontrollercount fencedbrokercount offlinepartitionscount
      kafka_log_ log_size logmanager_offlinelogdirectorycount
      kafka_network_socketserver_ networkprocessoravgidlepercent
      kafka_server_brokertopicmetrics_ bytesinpersec_total bytesoutpersec_total messagesinpersec_total
      kafka_server_brokertopicmetrics_ failedfetchrequestspersec_total failedproducerequestspersec_total
      kafka_server_brokertopicmetrics_ totalfetchrequestspersec_total totalproducerequestspersec_total
      kafka_server_kafkarequesthandlerpool_ requesthandleravgidlepercent_total
      kafka_server_kafkaserver_linux_disk_ read_bytes write_bytes
      kafka_server_raft_channel_metrics_ incoming_byte outgoing_byte request response
      kafka_server_raft_metrics_ append_records_rate commit_latency_avg fetch_records_rate high_watermark log_end_offset
      kafka_server_raft_metrics_current_ epoch leader state_info vote
      kafka_server_replicamanager_ leadercount partitioncount underminisrpartitioncount underreplicatedpartitions
      kafka_server_replicamanager_ failedisrupdatespersec_total isrexpandspersec_total isrshrinkspersec_total offlinereplicacount
      kafka_server_socket_server_metrics_ connection_count
      """;

  private static @Nullable TestApiServer api;

  private final Path directory;
  private final Path mounted;
  private final Map<String, String> keys = new TreeMap<>();
  private final int controlPort = FreePorts.free();
  private final int clientPort = FreePorts.free();
  private final int statePort = FreePorts.free();
  private final int readyPort = FreePorts.free();

  /** A node that starts on another thread, and its agent. */
  private final class StartingNode implements AutoCloseable {
    private final NodeHealth health = new NodeHealth();
    private final StrimziAgent agent;
    private final Service service;
    private final FutureTask<Boolean> started;
    private final Thread thread;

    StartingNode() throws IOException {
      ServerConfig config = prepare();
      assertEquals(List.of(), config.kafkaReport().unknown());
      assertEquals(Map.of(), config.kafkaReport().withoutEffect());
      KraftConfig kraft = requireNonNull(config.kraft());
      agent = StrimziAgent.start(kraft.node(), health, statePort, readyPort);
      service =
          config.broker() == null
              ? new ControllerService(requireNonNull(kraft.raft()), (lane, cause) -> {})
              : new BrokerService(config, () -> null, null, (lane, cause) -> {}, () -> {});
      health.onStarting(List.of(service));
      started =
          new FutureTask<>(() -> {
            service.start();
            health.onStarted();
            return true;
          });
      thread = new Thread(started);
    }

    StartingNode begin() {
      thread.start();
      return this;
    }

    StartingNode await() throws ExecutionException, InterruptedException {
      started.get();
      return this;
    }

    @Override
    public void close() {
      thread.interrupt();
      Await.until("the end of the start", () -> !thread.isAlive());
      service.close();
      agent.close();
      health.close();
    }
  }

  StrimziPodTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    mounted = Files.createDirectory(directory.resolve("custom-config"));
    Files.createDirectory(mounted.resolve("..data"));
    Files.writeString(mounted.resolve("cluster.id"), CLUSTER_ID);
    Files.writeString(mounted.resolve("metadata.version"), "4.2-IV1");
    Files.createFile(mounted.resolve("log4j2.properties"));
    Files.createFile(directory.resolve("termination-log"));
    String nodeListeners =
        "CONTROLPLANE-9090://127.0.0.1:%d,REPLICATION-9091://127.0.0.1:%d,PLAIN-9092://127.0.0.1:%d"
            .formatted(controlPort, FreePorts.free(), clientPort);
    set(
        "node.id=0",
        "process.roles=broker,controller",
        "controller.listener.names=CONTROLPLANE-9090",
        "controller.quorum.voters=0@127.0.0.1:" + controlPort,
        "listeners=" + nodeListeners,
        "advertised.listeners=" + nodeListeners,
        "listener.security.protocol.map=CONTROLPLANE-9090:SSL,REPLICATION-9091:SSL,PLAIN-9092:PLAINTEXT",
        "inter.broker.listener.name=REPLICATION-9091",
        "sasl.enabled.mechanisms=",
        "ssl.endpoint.identification.algorithm=HTTPS",
        "log.dirs=" + volume(0) + "," + volume(1),
        "metadata.log.dir=" + volume(0),
        "config.providers=strimzienv,strimzisecrets",
        "config.providers.strimzienv.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
        "config.providers.strimzienv.param.allowlist.pattern=.*",
        "config.providers.strimzisecrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider");
    for (String listener : List.of("controlplane-9090", "replication-9091")) {
      String ssl = "listener.name." + listener + ".ssl.";
      set(
          ssl + "keystore.certificate.chain=${strimzisecrets:shop/orders-main-0:orders-main-0.crt}",
          ssl + "keystore.key=${strimzisecrets:shop/orders-main-0:orders-main-0.key}",
          ssl + "keystore.type=PEM",
          ssl + "truststore.certificates=${strimzisecrets:shop/orders-trustbundle:cluster-ca.crt}",
          ssl + "truststore.type=PEM",
          ssl + "client.auth=required");
    }
  }

  @BeforeAll
  static void startApiServer(@TempDir Path shared) throws Exception {
    api = new TestApiServer(shared);
    String certificate = api.identity.certificatePem();
    String key = api.identity.pem().replace(certificate, "");
    api.put("orders-main-0", Map.of("orders-main-0.crt", certificate, "orders-main-0.key", key));
    api.put("orders-trustbundle", Map.of("cluster-ca.crt", certificate));
  }

  @AfterAll
  static void stopApiServer() {
    requireNonNull(api).close();
  }

  @Test
  void newVolumesGetTheOperatorsClusterIdAndMetadataVersion() throws IOException {
    assertEquals(CLUSTER_ID, requireNonNull(prepare().kraft()).directories().clusterId());
    assertEquals("4.2-IV1", BootstrapRecords.read(volume(0)).metadataVersion().toString());

    Files.writeString(mounted.resolve("cluster.id"), "AnotherClusterAAAAAAAA");
    assertRefused("AnotherClusterAAAAAAAA");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          spec.kafka.quotas | client.quota.callback.class=io.strimzi.kafka.quotas.StaticQuotaCallback
          spec.kafka.authorization | authorizer.class.name=io.strimzi.kafka.oauth.server.authorizer.KeycloakAuthorizer
          spec.kafka.tieredStorage | remote.log.storage.system.enable=true remote.log.storage.manager.class.name=a.Store
          spec.kafka.config | create.topic.policy.class.name=a.Policy
          spec.kafka.config | replica.selector.class=a.Selector
          spec.kafka.config | metric.reporters=a.Reporter
          spec.kafka.config | kafka.metrics.reporters=a.Reporter
          spec.kafka.config | config.providers=vault,strimzisecrets config.providers.vault.class=a.Vault broker.rack=${vault:a:b}
          spec.kafka.listeners[name=plain].authentication | listener.name.plain-9092.principal.builder.class=a.Builder
          spec.kafka.listeners[name=plain].authentication | listener.security.protocol.map=CONTROLPLANE-9090:SSL,REPLICATION-9091:SSL,PLAIN-9092:SASL_PLAINTEXT listener.name.plain-9092.sasl.enabled.mechanisms=PLAIN listener.name.plain-9092.plain.sasl.server.callback.handler.class=a.Handler
          spec.kafka.listeners[name=plain].authentication | listener.security.protocol.map=CONTROLPLANE-9090:SSL,REPLICATION-9091:SSL,PLAIN-9092:SASL_PLAINTEXT listener.name.plain-9092.sasl.enabled.mechanisms=OAUTHBEARER listener.name.plain-9092.oauthbearer.sasl.server.callback.handler.class=a.Handler
          """)
  void foreignPluginStopsThePodAndNamesItsField(String field, String lines) throws IOException {
    set(lines.split(" ", -1));

    assertRefused(field + " of the Kafka resource");
    assertFalse(Files.exists(volume(0)));
  }

  @Test
  void secretInAKeyThatTheOperatorSetsDynamicallyStopsThePod() throws IOException {
    String reference = "=${strimzisecrets:shop/orders-trustbundle:cluster-ca.crt}";
    set("custom.key" + reference);
    assertNotNull(prepare().broker());

    set("ssl.cipher.suites" + reference);
    assertRefused("spec.kafka.config of the Kafka resource takes ssl.cipher.suites from a Secret");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void foreignReporterIsRefusedAsADynamicConfig(boolean onlyController) throws Exception {
    if (onlyController) {
      useOnlyController();
    }
    System.setProperty(StrimziPod.PROPERTY, "true");
    try (StartingNode node = new StartingNode().begin().await();
        Admin admin = onlyController ? controllerAdmin() : admin()) {
      assertTrue(node.health.isRunning());
      String jmx = "org.apache.kafka.common.metrics.JmxReporter";
      setDynamically(admin, "metric.reporters", jmx);

      ExecutionException refusal =
          assertThrows(
              ExecutionException.class,
              () -> setDynamically(admin, "metric.reporters", jmx + ", a.Reporter"));
      assertHas(refusal.toString(), "metric.reporters: a.Reporter is not built into Castellan");
    } finally {
      System.clearProperty(StrimziPod.PROPERTY);
    }
  }

  @Test
  void builtInTieredStorageIsAcceptedWithTheClassPathThatTheOperatorWrites() throws IOException {
    set(
        "remote.log.storage.system.enable=true",
        "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
        "remote.log.storage.manager.class.path=/opt/kafka/plugins/tiered/*");

    assertNotNull(prepare().broker());
  }

  @ParameterizedTest
  @CsvSource({
    "+later.config, it has mounted later.config",
    "-metadata.version, metadata.version is missing",
    "listener.name.controlplane-9090.ssl.truststore.certificates=${strimzisecrets:shop/orders-cluster-ca-cert:*.crt}, NAME-trustbundle",
    "opa.authorizer.truststore.password=${strimzienv:CERTS_STORE_PASSWORD}, to build key stores",
  })
  void operatorOfAnotherReleaseStopsThePod(String difference, String sign) throws IOException {
    switch (difference.charAt(0)) {
      case '+' -> Files.createFile(mounted.resolve(difference.substring(1)));
      case '-' -> Files.delete(mounted.resolve(difference.substring(1)));
      default -> set(difference);
    }

    assertRefused(sign, "Remove spec.kafka.image");
    assertFalse(Files.exists(volume(0)));
  }

  @Test
  void agentConfigMustAskForMutualTlsAndNothingElse() throws IOException {
    Path file = mounted.resolve("agent.config");
    String tls = "# Security\nnamespace=shop\nsslKeyStoreSecretName=orders-main-0\n";
    String mutual = tls + "sslTrustStoreSecretName=orders-cluster-ca-cert\n";
    for (String other : List.of("# Security\n", tls, tls + "tokenIssuer=https://issuer.test\n")) {
      Files.writeString(file, other);
      assertRefused(
          "has no sslTrustStoreSecretName",
          "strimzi.io/internal-cluster-security",
          "Remove spec.kafka.image");
    }
    Files.writeString(file, mutual + "laterKey=1\n");
    assertRefused("this operator differs", "laterKey");
    assertFalse(Files.exists(volume(0)));

    Files.writeString(file, mutual);
    assertNotNull(prepare().broker());
  }

  @Test
  void interruptedMoveOfTheMetadataLogIsFinishedButDifferentLogsBothStay() throws IOException {
    var unused = prepare();
    Path segment = Path.of(LOG, "00000000000000000000.log");
    for (int volume = 0; volume < 2; volume++) {
      Files.createDirectory(volume(volume).resolve(LOG));
      Files.writeString(volume(volume).resolve(segment), "records " + volume);
    }
    set("metadata.log.dir=" + volume(1));
    assertRefused("have a metadata log");
    assertEquals("records 0", Files.readString(volume(0).resolve(segment)));

    // The last start ended after the copy was in place.
    Files.writeString(volume(1).resolve(segment), "records 0");
    unused = prepare();
    assertFalse(Files.exists(volume(0).resolve(LOG)));

    // The last start ended during the copy.
    Path scratch = Files.createDirectory(Path.of(volume(0) + ".castellan-move"));
    Files.writeString(scratch.resolve(segment.getFileName()), "rec");
    set("metadata.log.dir=" + volume(0));
    unused = prepare();
    assertEquals("records 0", Files.readString(volume(0).resolve(segment)));
    assertFalse(Files.exists(volume(1).resolve(LOG)) || Files.exists(scratch));
  }

  @Test
  void onlyControllerKeepsItsTopicsOnANewMetadataVolumeAndReportsItsRecovery() throws Exception {
    try (StartingNode node = new StartingNode().begin().await();
        Admin admin = admin()) {
      admin.createTopics(List.of(new NewTopic("kept", 1, (short) 1))).all().get();
      assertEquals("200 {\"brokerState\":3}", brokerState(true));
      assertThrows(IOException.class, () -> brokerState(false));
      assertTrue(node.health.isRunning());
    }
    String votes = Files.readString(volume(0).resolve(LOG + "/quorum-state"));
    set("log.dirs=" + keys.get("log.dirs") + "," + volume(2), "metadata.log.dir=" + volume(2));
    // Opening a pipe blocks the recovery until something writes to it.
    Path partition = volume(Files.exists(volume(0).resolve("kept-0")) ? 0 : 1).resolve("kept-0");
    shell(partition, "rm -f leader-epoch-checkpoint && mkfifo leader-epoch-checkpoint");

    try (StartingNode node = new StartingNode();
        Admin admin = admin()) {
      assertEquals(votes, Files.readString(volume(2).resolve(LOG + "/quorum-state")));
      assertEquals("200 {\"brokerState\":1}", brokerState(true));
      node.begin();
      try {
        Await.eventually(() ->
            assertEquals(
                "200 {\"brokerState\":2,\"recoveryState\":{\"remainingLogsToRecover\":1,\"remainingSegmentsToRecover\":0}}",
                brokerState(true)));
        assertEquals("503 Not ready: the server is starting\n", ready());
      } finally {
        shell(partition, "exec 3<>leader-epoch-checkpoint && rm leader-epoch-checkpoint");
      }
      node.await();
      assertEquals("204 ", ready());
      assertEquals(Set.of("kept"), admin.listTopics().names().get());
    }
  }

  @Test
  void controllerWithoutAQuorumIsReadyOnceItListens() throws Exception {
    useOnlyController();
    int metricsPort = useReporter();
    set(
        "controller.quorum.voters=0@127.0.0.1:%d,1@127.0.0.1:%d"
            .formatted(controlPort, FreePorts.free()));

    try (StartingNode node = new StartingNode()) {
      assertTrue(ready().startsWith("503"));
      node.begin();

      Await.eventually(() -> assertEquals("204 ", ready()));
      assertFalse(node.health.isRunning());
      assertTrue(brokerState(true).startsWith("404"));
      Await.eventually(
          () -> assertHas(scrape(metricsPort), "kafka_server_raft_metrics_current_leader -1.0"));
    }
  }

  @Test
  void reporterHasTheNamesOfStrimzisDashboardsAndFollowsItsAllowList() throws Exception {
    int port = useReporter();
    try (StartingNode node = new StartingNode().begin().await();
        Admin admin = admin()) {
      assertTrue(node.health.isRunning());
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();

      Await.eventually(() ->
          assertHas(
              scrape(port),
              "kafka_controller_controllerstats_uncleanleaderelectionspersec_total 0.0",
              "kafka_controller_kafkacontroller_activecontrollercount 1.0",
              "kafka_log_log_size{topic=\"t\",partition=\"0\"",
              "kafka_network_requestmetrics_totaltimems{request=\"CreateTopics\",quantile=\"0.5\"",
              "kafka_network_requestmetrics_totaltimems_sum{",
              "kafka_server_raft_metrics_current_state_info{current_state=\"leader\",} 1.0",
              "kafka_server_replicamanager_leadercount 1.0",
              "kafka_server_socket_server_metrics_connection_count{"));
      Set<String> served =
          scrape(port).lines().map(line -> line.split("[ {]", 2)[0]).collect(Collectors.toSet());
      assertEquals(
          List.of(),
          DASHBOARDS
              .lines()
              .map(line -> line.split(" ", -1))
              .flatMap(words -> Stream.of(words).skip(1).map(suffix -> words[0] + suffix))
              .filter(name -> !served.contains(name))
              .toList());
      assertFalse(served.contains("kafka_server_kafkaserver_brokerstate"));

      // The operator sets the key again whenever it is described differently from its file.
      ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "0");
      assertEquals(
          ALLOWED,
          requireNonNull(admin.describeConfigs(List.of(broker)).all().get().get(broker))
              .get(ALLOW_LIST)
              .value());
      allowOnly(admin, ".*_brokerstate");
      Await.eventually(() ->
          assertEquals(List.of("kafka_server_kafkaserver_brokerstate 3.0"), kafkaSeries(port)));

      allowOnly(admin, "(");
      Await.eventually(() -> assertHas(scrape(port), "kafka_server_replicamanager_leadercount"));
    }
  }

  @Test
  void controllersReporterFollowsTheClusterWideAllowList() throws Exception {
    useOnlyController();
    int port = useReporter();
    try (StartingNode node = new StartingNode().begin().await();
        Admin admin = controllerAdmin()) {
      assertTrue(node.health.isRunning());
      allowOnly(admin, ".*_activecontrollercount");

      Await.eventually(() ->
          assertEquals(
              List.of("kafka_controller_kafkacontroller_activecontrollercount 1.0"),
              kafkaSeries(port)));
    }
  }

  private static void allowOnly(Admin admin, String pattern) throws Exception {
    setDynamically(admin, ALLOW_LIST, pattern);
  }

  private static void setDynamically(Admin admin, String key, String value) throws Exception {
    AlterConfigOp change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
        .all()
        .get();
  }

  private static List<String> kafkaSeries(int port) throws Exception {
    return scrape(port).lines().filter(line -> line.startsWith("kafka_")).toList();
  }

  private void useOnlyController() {
    String listener = "CONTROLPLANE-9090://127.0.0.1:" + controlPort;
    keys.keySet().removeIf(key -> key.contains("replication") || key.startsWith("inter.broker"));
    set(
        "process.roles=controller",
        "listeners=" + listener,
        "advertised.listeners=" + listener,
        "listener.security.protocol.map=CONTROLPLANE-9090:SSL");
  }

  private int useReporter() {
    int port = FreePorts.free();
    set(
        "metric.reporters=io.strimzi.kafka.metrics.prometheus.ServerKafkaMetricsReporter",
        "kafka.metrics.reporters=io.strimzi.kafka.metrics.prometheus.ServerYammerMetricsReporter",
        "prometheus.metrics.reporter.listener.enable=true",
        "prometheus.metrics.reporter.listener=http://:" + port,
        ALLOW_LIST + "=" + ALLOWED);
    return port;
  }

  private void set(String... lines) {
    Stream.of(lines).map(line -> line.split("=", 2)).forEach(entry -> keys.put(entry[0], entry[1]));
  }

  private Path volume(int id) {
    return directory.resolve("data-" + id + "/kafka-log0");
  }

  private ServerConfig prepare() throws IOException {
    Files.writeString(
        mounted.resolve("server.config"),
        keys.entrySet().stream().map(entry -> entry + "\n").collect(Collectors.joining()));
    return new StrimziPod(mounted, directory.resolve("termination-log"))
        .prepare(Map.of(), Map.of());
  }

  private void assertRefused(String... parts) throws IOException {
    String message =
        String.valueOf(assertThrows(ConfigException.class, this::prepare).getMessage());
    assertHas(message, parts);
    assertEquals(message, Files.readString(directory.resolve("termination-log")));
  }

  private static void assertHas(String text, String... parts) {
    assertEquals(
        List.of(),
        Stream.of(parts).filter(part -> !text.contains(part)).toList(),
        () -> text.substring(0, Math.min(text.length(), 1000)));
  }

  private Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + clientPort));
  }

  private Admin controllerAdmin() throws Exception {
    String certificate = requireNonNull(api).identity.certificatePem();
    Map<String, Object> client =
        Map.of(
            "bootstrap.controllers",
            "127.0.0.1:" + controlPort,
            "security.protocol",
            "SSL",
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.certificates",
            certificate,
            "ssl.keystore.type",
            "PEM",
            "ssl.keystore.certificate.chain",
            certificate,
            "ssl.keystore.key",
            api.identity.pem().replace(certificate, ""));
    return Admin.create(client);
  }

  private String brokerState(boolean withCertificate) throws Exception {
    return get(withCertificate, "https://127.0.0.1:" + statePort + "/v1/broker-state/");
  }

  private String ready() throws Exception {
    return get(false, "http://127.0.0.1:" + readyPort + "/v1/ready/");
  }

  private static String scrape(int port) throws Exception {
    return get(false, "http://127.0.0.1:" + port + "/metrics");
  }

  /** Asks with the JDK's client, as the operator does. */
  private static String get(boolean withCertificate, String url) throws Exception {
    HttpResponse<String> response =
        HttpClient.newBuilder()
            .sslContext(requireNonNull(api).tls(withCertificate))
            .build()
            .send(
                HttpRequest.newBuilder(URI.create(url)).build(),
                HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  private static void shell(Path directory, String command) throws Exception {
    assertEquals(
        0, new ProcessBuilder("sh", "-c", command).directory(directory.toFile()).start().waitFor());
  }
}
