package io.castellan.server.tool.init;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultSaslConfig;
import io.castellan.server.amqp.ctl.CliTool;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.tls.TlsIdentity;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.server.tool.init.PlannedNode.Port;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.ThirdParty;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.net.ssl.SSLSocket;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three nodes from the files of {@code castellan init}, as docs/guide/security.md describes.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SecureClusterTest {
  private static final String HOST = "127.0.0.1";
  private static final Set<Port> TLS_PORTS = EnumSet.range(Port.KAFKA, Port.MANAGEMENT);

  @TempDir static Path root;
  private final Map<Integer, NodeProcess> nodes = new TreeMap<>();
  private final Map<Integer, Integer> offsets = new HashMap<>();
  private final Map<Integer, Integer> toolPorts = new HashMap<>();
  private Map<String, String> profile;
  private BlockingHttpClient http;

  @BeforeAll
  void startCluster() throws Exception {
    castellan(
        "",
        "init --dir ROOT/prod --amqp --hosts "
            + String.join(",", address(1), address(2), address(3)));
    for (int id = 1; id <= 3; id++) {
      deploy(id);
    }
    for (NodeProcess node : nodes.values()) {
      assertEquals(List.of(), node.awaitReady());
    }
    profile = KafkaClientSecurityConfig.entries(root.resolve("prod/admin.properties"));
    http = new BlockingHttpClient(tls(), 60_000, 1 << 22);
  }

  @AfterAll
  void stopCluster() throws IOException {
    for (NodeProcess node : nodes.values()) {
      node.close();
    }
  }

  @Test
  void aUserWithAnAclWritesAndReadsAnAvroRecord() throws Exception {
    Files.writeString(
        root.resolve("alice.properties"),
        Files.readString(root.resolve("prod/admin.properties"))
            .replaceAll("\\badmin(?=[\":])", "alice")
            .replace(password("admin"), "her-password"));
    String alice = " --command-config ROOT/alice.properties";
    String schema =
        """
        {"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}]}\
        """;
    castellan("", "topic create orders --profile prod");
    castellan("her-password\n", "user create alice --password-stdin --profile prod");
    assertEquals(1, run("x\n", "produce orders" + alice).exitCode());
    castellan(
        "",
        "acl create --allow-principal User:alice --producer --consumer --topic orders --group billing --profile prod");
    castellan(schema, "schema create orders-value - --type avro" + alice);
    castellan("{\"item\": \"tea\"}\n", "produce orders --value-subject orders-value" + alice);
    assertEquals(
        "{\"item\":\"tea\"}\n", castellan("", "consume orders --group billing --count 1" + alice));

    String framed = "\0\0\0\0\1\6tea";
    try (var consumer =
        new KafkaConsumer<>(
            properties("alice.properties"), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition("orders", 0)));
      consumer.seekToBeginning(consumer.assignment());
      assertEquals(framed, consumer.poll(Await.scaledTimeout(60)).iterator().next().value());
    }
    if (ThirdParty.check(Files.isExecutable(Path.of("/usr/bin/kcat")), "kcat is not installed")) {
      Process kcat =
          new ProcessBuilder(
                  words("timeout 60 kcat -F ROOT/prod/admin-kcat.conf -C -t orders -e -q"))
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      assertEquals(framed + "\n", new String(kcat.getInputStream().readAllBytes(), UTF_8));
    }
  }

  @Test
  @Order(1)
  void theProfileIsEnoughForHealthAndABundle() throws Exception {
    assertTrue(
        castellan("", "health --profile prod --wait 60 --ignore log_dir_filling")
            .contains("AMQP is healthy: all 3 nodes"));
    assertEquals("can stop\n", castellan("", "health --profile prod --wait 60 --can-stop 3"));

    String twoApis =
        "health --profile prod --amqp https://%1$s:%2$s,https://%1$s:%3$s "
            .formatted(HOST, FreePorts.free(), port(2, Port.MANAGEMENT));
    castellan("", twoApis + "--wait 60 --ignore log_dir_filling");
    castellan("", twoApis + "--wait 60 --can-stop 2");
    assertEquals(1, run("", twoApis + "--can-stop 3").exitCode());

    castellan("", "bundle --profile prod -o ROOT/report.zip --pid " + node(2).pid());
    ClusterPlan plan = ClusterPlan.read(root.resolve("prod"));
    try (var zip = new ZipFile(root.resolve("report.zip").toFile())) {
      assertNotNull(zip.getEntry("node-" + node(2).pid() + "/config/rabbitmq.conf"));
      for (ZipEntry entry : zip.stream().toList()) {
        String text = new String(zip.getInputStream(entry).readAllBytes(), UTF_8);
        assertEquals(
            List.of(),
            Stream.of(
                    password("admin"),
                    plan.nodePassword(),
                    plan.amqpPassword(),
                    plan.amqpCookie(),
                    "stored_key")
                .filter(text::contains)
                .toList(),
            entry.getName());
      }
    }
  }

  @Test
  void theSmokeTestNamesWhatFailsAndLeavesNothing() throws Exception {
    String test =
        "smoke-test --profile prod --schema-registry https://%1$s:%2$s --amqp-uri amqps://%1$s:%3$s "
            .formatted(HOST, port(1, Port.REGISTRY), port(2, Port.AMQP));
    assertLinesMatch(
        Stream.of("Kafka: ok.*", "AMQP: ok.*", "Schema registry: ok.*"),
        castellan("", test + "--wait 60").lines());
    CommandRun broken = run("", test + "--vhost missing");
    assertEquals(1, broken.exitCode());
    assertLinesMatch(
        Stream.of("Kafka: ok.*", "AMQP: FAILED.*missing.*", "Schema registry: ok.*"),
        broken.out().lines());

    for (var list :
        List.of(
            call(
                port(1, Port.REGISTRY), "GET /subjects?deleted=true", "admin:" + password("admin")),
            call(port(2, Port.MANAGEMENT), "GET /api/queues", "admin:" + password("admin-amqp")))) {
      assertTrue(list.isSuccess() && !list.toString().contains("smoke"), list::toString);
    }
    try (Admin admin = Admin.create(properties("prod/admin.properties"))) {
      assertTrue(
          admin.listTopics().names().get().stream().noneMatch(name -> name.contains("smoke")));
    }
  }

  @Test
  void aLockoutIsAnnouncedAndCanBeUndoneWithANodesLogin() throws Exception {
    for (String verb : List.of("alter --password-stdin", "delete")) {
      for (String user : List.of("admin", "castellan-node")) {
        CommandRun run = run("other\n", "user " + verb + " " + user + " --profile prod");
        assertEquals(2, run.exitCode(), run::toString);
        assertTrue(run.err().contains(" as " + user + ". "), run::toString);
      }
    }
    castellan("lost\n", "user alter admin --password-stdin --yes --profile prod");
    assertEquals(1, run("", "user list --profile prod").exitCode());
    CommandRun reset =
        CommandRun.of(
            "user",
            "alter",
            "admin",
            "--password-file=" + root.resolve("prod/admin.password"),
            "--bootstrap-server=" + address(1),
            "--command-config=" + machine(1).resolve("console.properties"));
    assertEquals(0, reset.exitCode(), reset::toString);
    castellan("", "user list --profile prod");
  }

  @Test
  void noPortServesAClientWithoutALogin() throws Exception {
    for (int id = 1; id <= 3; id++) {
      Set<Integer> checked = new TreeSet<>();
      for (Port kind : Port.used(true, false, false)) {
        int port = port(id, kind);
        switch (kind) {
          case MQTT, WEB_MQTT, STOMP, WEB_STOMP -> throw new AssertionError(kind + " is off");
          case KAFKA, CONTROLLER -> assertKafkaRefuses(port);
          case CONSOLE ->
              assertHttpRefuses(
                  port,
                  "admin",
                  "/api/v1/topics",
                  "GET /metrics",
                  "GET /api/v1/openapi.json",
                  "POST /api/v1/topics",
                  "GET /api/v1/amqp/queues");
          case REGISTRY ->
              assertHttpRefuses(
                  port,
                  "admin",
                  "/subjects",
                  "GET /schemas/ids/1",
                  "GET /v1/metadata/id",
                  "PUT /config",
                  "POST /subjects/a/versions");
          case MANAGEMENT ->
              assertHttpRefuses(
                  port,
                  "admin-amqp",
                  "/api/users",
                  "GET /api/overview",
                  "GET /api/health/checks/alarms",
                  "PUT /api/vhosts/a",
                  "GET /console/api/v1/amqp/queues");
          case AMQP -> assertAmqpRefuses(port);
          case AMQP_TOOLS -> {
            assertEquals(0, rabbitmqctl(id, "list_users"));
            assertEquals(69, rabbitmqctl(id, "--erlang-cookie", "wrong", "list_users"));
          }
        }
        checked.add(port);
      }
      assertEquals(checked, node(id).ports());
    }
  }

  @Test
  void onlyALoginShowsWhyAHealthCheckFails() throws Exception {
    int console = port(1, Port.CONSOLE);
    try (Admin admin = Admin.create(properties("prod/admin.properties"))) {
      admin.createTopics(List.of(new NewTopic("payroll", Map.of(0, List.of(1))))).all().get();
      Await.eventually(() ->
          assertLinesMatch(
              List.of("no redundancy: payroll-0.*"),
              String.valueOf(
                      call(console, "GET /health/can-stop", "admin:" + password("admin")).body())
                  .lines()
                  .toList()));
      for (String login : List.of("", "admin:wrong")) {
        Await.eventually(() ->
            assertEquals(
                new BlockingHttpClient.Response(409, null, "no redundancy\n"),
                call(console, "GET /health/can-stop", login)));
      }
      admin.deleteTopics(List.of("payroll")).all().get();
    }

    int management = port(1, Port.MANAGEMENT);
    String probe = "GET /api/health/checks/ready-to-serve-clients";
    assertEquals(0, rabbitmqctl(1, "suspend_listeners"));
    try {
      assertEquals(
          new BlockingHttpClient.Response(503, null, "{\"status\":\"failed\"}"),
          call(management, probe, ""));
      assertTrue(
          String.valueOf(call(management, probe, "admin:" + password("admin-amqp")).body())
              .contains("reason"));
    } finally {
      assertEquals(0, rabbitmqctl(1, "resume_listeners"));
    }
  }

  @Test
  void everyPortTakesARenewedCertificateWithoutARestart() throws Exception {
    Path renewal =
        Path.of(
            castellan("", "init --dir ROOT/prod --renew")
                .lines()
                .findFirst()
                .orElseThrow()
                .split(" to ", 2)[1]);
    String pem = Files.readString(renewal.resolve("node-1/node.pem"));
    assertNotEquals(pem, Files.readString(machine(1).resolve("node.pem")));
    Files.writeString(machine(1).resolve("node.pem"), pem);
    for (Port kind : TLS_PORTS) {
      Await.until(
          "the new certificate on " + kind,
          () -> {
            try (var socket = (SSLSocket) tls().socket(HOST, port(1, kind))) {
              return pem.contains(
                  TlsIdentity.formatCertificates(
                      List.of((X509Certificate) socket.getSession().getPeerCertificates()[0])));
            }
          });
    }
  }

  @Test
  @FullMatrix
  @Order(Integer.MAX_VALUE)
  void anAddedNodeJoinsAndNoStartRestoresTheFirstPassword() throws Exception {
    Properties changed = properties("prod/admin.properties");
    try (Admin admin = Admin.create(changed)) {
      admin
          .alterUserScramCredentials(
              List.of(
                  new UserScramCredentialUpsertion(
                      "admin",
                      new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096),
                      "changed")))
          .all()
          .get();
    }
    changed.put(
        "sasl.jaas.config",
        changed.getProperty("sasl.jaas.config").replace(password("admin"), "changed"));
    node(1).close();
    start(1);
    castellan("", "init --dir ROOT/prod --add " + address(4));
    deploy(4);
    node(1).awaitReady();
    assertEquals(List.of(), node(4).awaitReady());

    try (Admin admin = Admin.create(changed);
        var producer =
            new KafkaProducer<>(changed, new StringSerializer(), new StringSerializer())) {
      admin.createTopics(List.of(new NewTopic("grown", Map.of(0, List.of(4, 1))))).all().get();
      assertEquals(0, producer.send(new ProducerRecord<>("grown", "a")).get().offset());
    }
  }

  /**
   * Of two requests, only ApiVersions gets a response. DescribeCluster, which both ports serve,
   * ends the connection.
   */
  private void assertKafkaRefuses(int port) throws IOException {
    try (Socket socket = tls().socket(HOST, port)) {
      socket.setSoTimeout(60_000);
      var in = new DataInputStream(socket.getInputStream());
      socket.getOutputStream().write(HexFormat.of().parseHex("0000000a0012000000000001ffff"));
      in.skipNBytes(in.readInt());
      socket.getOutputStream().write(HexFormat.of().parseHex("0000000d003c000000000002ffff000000"));
      assertEquals(-1, in.read());
    }
  }

  private void assertHttpRefuses(int port, String passwordFile, String path, String... further)
      throws IOException {
    Await.eventually(() ->
        assertEquals(
            200, call(port, "GET " + path, "admin:" + password(passwordFile)).status(), path));
    assertEquals(401, call(port, "GET " + path, "").status(), path);
    assertEquals(401, call(port, "GET " + path, "guest:guest").status(), path);
    for (String request : further) {
      assertEquals(401, call(port, request, "").status(), request);
    }
  }

  private void assertAmqpRefuses(int port) throws Exception {
    var factory = new ConnectionFactory();
    factory.setHost(HOST);
    factory.setPort(port);
    factory.setHandshakeTimeout(60_000);
    factory.useSslProtocol(tls().sslContext());
    assertThrows(AuthenticationFailureException.class, factory::newConnection);
    factory.setUsername("admin");
    factory.setPassword(password("admin-amqp"));
    try (Connection connection = factory.newConnection()) {
      connection.createChannel().queueDeclare();
    }
    factory.setSaslConfig(DefaultSaslConfig.ANONYMOUS);
    assertThrows(IOException.class, factory::newConnection);
  }

  private int rabbitmqctl(int id, String... arguments) {
    var environment =
        Map.of(
            "HOME",
            root.toString(),
            "RABBITMQ_CONF_ENV_FILE",
            machine(id).resolve("rabbitmq-env.conf").toString(),
            "CASTELLAN_NODE_REGISTRY",
            root.resolve("registry").toString());
    return new CliTool(
            "rabbitmqctl", environment, InputStream.nullInputStream(), System.out, System.out)
        .run(List.of(arguments));
  }

  private BlockingHttpClient.Response call(int port, String request, String login)
      throws IOException {
    String[] parts = request.split(" ", 2);
    Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));
    if (!login.isEmpty()) {
      headers.put("Authorization", AuthorizationHeader.basic(login));
    }
    HttpUrl url = Objects.requireNonNull(HttpUrl.of(URI.create("https://" + HOST + ":" + port)));
    return http.send(parts[0], url, parts[1], headers, parts[0].equals("GET") ? null : "{}");
  }

  /** Moves a node's directory away from the others, and starts it there. */
  private void deploy(int id) throws IOException {
    Files.move(root.resolve("prod/node-" + id), machine(id));
    // No offset puts both this port and the others into the range that tests reserve.
    Files.writeString(
        machine(id).resolve("rabbitmq-env.conf"),
        "DIST_PORT=" + port(id, Port.AMQP_TOOLS),
        StandardOpenOption.APPEND);
    start(id);
  }

  private void start(int id) throws IOException {
    nodes.put(
        id,
        new NodeProcess(
            root, List.of(), "--server-properties=" + machine(id).resolve("server.properties")));
  }

  private NodeProcess node(int id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private String address(int id) {
    return HOST + ":" + port(id, Port.KAFKA);
  }

  private int port(int id, Port kind) {
    return kind == Port.AMQP_TOOLS
        ? toolPorts.computeIfAbsent(id, node -> FreePorts.free())
        : kind.standard
            + offsets.computeIfAbsent(
                id,
                node ->
                    FreePorts.offset(TLS_PORTS.stream().mapToInt(port -> port.standard).toArray()));
  }

  private TlsContext tls() {
    return TlsContext.open(KafkaClientSecurityConfig.readTls(profile));
  }

  private static Path machine(int id) {
    return root.resolve("machine " + id);
  }

  private static String password(String name) throws IOException {
    return Files.readString(root.resolve("prod/" + name + ".password")).strip();
  }

  private static Properties properties(String file) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(root.resolve(file))));
    return properties;
  }

  private static String castellan(String input, String line) throws InterruptedException {
    CommandRun run = run(input, line);
    assertEquals(0, run.exitCode(), () -> line + ": " + run);
    return run.out();
  }

  private static CommandRun run(String input, String line) throws InterruptedException {
    return CommandRun.of(Map.of("HOME", root.toString()), input, false, words(line));
  }

  private static String[] words(String line) {
    return Stream.of(line.split(" ", -1))
        .map(word -> word.replace("ROOT", root.toString()))
        .toArray(String[]::new);
  }
}
