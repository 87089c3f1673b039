package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.MetadataMode;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests TLS and SASL authentication, ACLs and delegation tokens with Apache Kafka clients of
 * several releases.
 */
@ExtendWith(ProcessLeakCheck.class)
class KafkaClientAuthCompatTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("secured");
  private static final Path FILES = WORKSPACE.directory("files");
  private static final int ZOOKEEPER = FreePorts.free();
  private static final int PLAINTEXT = FreePorts.free();
  private static final int SSL = FreePorts.free();
  private static final int SASL_PLAINTEXT = FreePorts.free();
  private static final int SASL_SSL = FreePorts.free();
  private static final List<TestServer> SERVERS = new ArrayList<>();
  private static final Map<ApacheRelease, ApacheCliToolRunner> TOOLS =
      new EnumMap<>(ApacheRelease.class);
  private static final List<String> MESSAGES = List.of("one", "two", "three");
  private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
  private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";

  private static final String OAUTH =
      "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";

  private static String trustStoreConfig = "";
  private static String keyStoreConfig = "";

  @BeforeAll
  static void start() throws IOException {
    SelfSignedKeyStore server = SelfSignedKeyStore.generate(FILES, "server");
    SelfSignedKeyStore alice = SelfSignedKeyStore.generate(FILES, "alice");
    Path trusted = SelfSignedKeyStore.writeTrustStore(FILES.resolve("trust.p12"), server, alice);
    trustStoreConfig = store("truststore", trusted);
    keyStoreConfig = store("keystore", alice.keys());
    String listeners =
        String.join(
            ",",
            "PLAINTEXT://127.0.0.1:" + PLAINTEXT,
            "SSL://127.0.0.1:" + SSL,
            "SASL_PLAINTEXT://127.0.0.1:" + SASL_PLAINTEXT,
            "SASL_SSL://127.0.0.1:" + SASL_SSL);
    List<String> lines = new ArrayList<>();
    lines.add("listeners=" + listeners);
    lines.add("advertised.listeners=" + listeners);
    lines.addAll(store("keystore", server.keys()).lines().toList());
    lines.addAll(trustStoreConfig.lines().toList());
    // Client certificates are required only on the SSL listener; SASL_SSL clients have none.
    lines.add("ssl.client.auth=required");
    lines.add("ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/L,DEFAULT");
    lines.add("sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    lines.add("delegation.token.secret.key=of-all-brokers");
    lines.add("share.coordinator.state.topic.replication.factor=1");
    lines.add("share.coordinator.state.topic.min.isr=1");
    lines.add("share.coordinator.state.topic.num.partitions=1");
    lines.add("authorizer.class.name=kafka.security.authorizer.AclAuthorizer");
    // The test runs its admin commands as the anonymous user.
    lines.add("super.users=User:operator;User:ANONYMOUS");
    lines.add(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config="
            + PLAIN
            + " required user_alice=\"secret\" user_bob=\"secret\" user_carol=\"secret\""
            + " user_dave=\"secret\";");
    lines.add(
        "listener.name.sasl_plaintext.sasl.enabled.mechanisms="
            + "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER");
    lines.add(
        "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config="
            + OAUTH
            + " required unsecuredLoginStringClaim_sub=\"broker\";");
    lines.add(
        "listener.name.sasl_ssl.plain.sasl.jaas.config="
            + PLAIN
            + " required user_alice=\"secret\";");
    SERVERS.add(
        CastellanLauncher.combined(
            WORKSPACE.directory("castellan"),
            ZOOKEEPER,
            PLAINTEXT,
            lines,
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_3_9_2);
    CliToolResult set =
        tools.run(
            ApacheCliTool.CONFIGS,
            "--bootstrap-server",
            "127.0.0.1:" + PLAINTEXT,
            "--alter",
            "--add-config",
            "SCRAM-SHA-256=[password=secret],SCRAM-SHA-512=[password=secret]",
            "--entity-type",
            "users",
            "--entity-name",
            "alice");
    assertEquals(0, set.exitCode(), set::toString);
    acls(
        tools,
        "--bootstrap-server 127.0.0.1:" + PLAINTEXT,
        "--add --allow-principal User:alice --operation All --topic * --group * --cluster");
  }

  private static String acls(ApacheCliToolRunner tools, String connectionOptions, String options) {
    CliToolResult run =
        tools.run(ApacheCliTool.ACLS, (connectionOptions + " " + options).split(" "));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  private static String store(String kind, Path file) {
    return "ssl.%1$s.location=%2$s%nssl.%1$s.password=%3$s%nssl.%1$s.type=PKCS12%n"
        .formatted(kind, file, SelfSignedKeyStore.PASSWORD);
  }

  private static ApacheCliToolRunner tools(ApacheRelease release) {
    return TOOLS.computeIfAbsent(release, ApacheCliToolRunner::new);
  }

  @AfterAll
  static void stop() {
    TOOLS.values().forEach(ApacheCliToolRunner::close);
    SERVERS.forEach(TestServer::close);
    WORKSPACE.close();
  }

  private static String login(String mechanism, String user, String password) {
    if (mechanism.equals("OAUTHBEARER")) {
      return "sasl.mechanism=%s%nsasl.jaas.config=%s required unsecuredLoginStringClaim_sub=\"%s\";%n"
          .formatted(mechanism, OAUTH, user);
    }
    return "sasl.mechanism=%s%nsasl.jaas.config=%s required username=\"%s\" password=\"%s\";%n"
        .formatted(mechanism, mechanism.equals("PLAIN") ? PLAIN : SCRAM, user, password);
  }

  private static String clientConfigFile(String protocol, String... parts) throws IOException {
    String text = "security.protocol=" + protocol + "\n" + String.join("", parts);
    return Files.writeString(Files.createTempFile(FILES, "client", ".properties"), text).toString();
  }

  static List<Arguments> authenticationMethods() {
    List<Arguments> methods =
        new ArrayList<>(
            List.of(
                arguments(ApacheRelease.KAFKA_0_10_2_2, "SASL_PLAINTEXT", "PLAIN"),
                arguments(ApacheRelease.KAFKA_4_4_0, "SASL_SSL", "SCRAM-SHA-512")));
    if (CompatibilityMatrix.isFull()) {
      methods.add(arguments(ApacheRelease.KAFKA_0_9_0_1, "SSL", ""));
      methods.add(arguments(ApacheRelease.KAFKA_2_0_1, "SASL_SSL", "SCRAM-SHA-256"));
      methods.add(arguments(ApacheRelease.KAFKA_2_7_2, "SASL_PLAINTEXT", "SCRAM-SHA-512"));
      methods.add(arguments(ApacheRelease.KAFKA_3_9_2, "SASL_SSL", "PLAIN"));
      methods.add(arguments(ApacheRelease.KAFKA_3_9_2, "SASL_PLAINTEXT", "OAUTHBEARER"));
      methods.add(arguments(ApacheRelease.KAFKA_4_4_0, "SSL", ""));
    }
    return methods;
  }

  @ParameterizedTest
  @MethodSource("authenticationMethods")
  void authenticatedClientsCanProduceAndConsume(
      ApacheRelease release, String protocol, String mechanism) throws IOException {
    String login = mechanism.isEmpty() ? keyStoreConfig : login(mechanism, "alice", "secret");
    String config = clientConfigFile(protocol, trustStoreConfig, login);
    String address =
        "127.0.0.1:"
            + switch (protocol) {
              case "SSL" -> SSL;
              case "SASL_SSL" -> SASL_SSL;
              default -> SASL_PLAINTEXT;
            };
    String topic = release.id() + protocol + mechanism;
    ApacheCliToolRunner tools = tools(release);
    CliToolResult produced =
        tools.runWithInput(
            ApacheCliTool.CONSOLE_PRODUCER,
            MESSAGES,
            release.isAtLeast(2, 5) ? "--bootstrap-server" : "--broker-list",
            address,
            "--topic",
            topic,
            "--producer.config",
            config);
    assertEquals(0, produced.exitCode(), produced::toString);
    List<String> consumerArguments =
        new ArrayList<>(
            List.of(
                "--bootstrap-server",
                address,
                "--topic",
                topic,
                "--consumer.config",
                config,
                "--from-beginning",
                "--max-messages",
                "3",
                "--timeout-ms",
                "20000"));
    if (release == ApacheRelease.KAFKA_0_9_0_1) {
      consumerArguments.add("--new-consumer");
    }
    CliToolResult consumed =
        tools.run(ApacheCliTool.CONSOLE_CONSUMER, consumerArguments.toArray(String[]::new));
    assertTrue(consumed.out().endsWith("one\ntwo\nthree\n"), consumed::toString);
  }

  /**
   * Tests ACLs that are managed with two releases of kafka-acls: 3.9.2 goes through the broker, and
   * 2.7.2 writes to ZooKeeper directly.
   */
  @Test
  void aclsControlTopicAccess() throws IOException {
    String config = clientConfigFile("SASL_PLAINTEXT", login("PLAIN", "bob", "secret"));
    String broker = "--bootstrap-server 127.0.0.1:" + PLAINTEXT;
    String zooKeeper =
        MetadataMode.isKraft()
            ? broker
            : "--authorizer-properties zookeeper.connect=127.0.0.1:" + ZOOKEEPER;
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_3_9_2);
    ApacheCliToolRunner oldTools = tools(ApacheRelease.KAFKA_2_7_2);
    CliToolResult created =
        tools.run(ApacheCliTool.TOPICS, (broker + " --create --topic bobs-own").split(" "));
    assertEquals(0, created.exitCode(), created::toString);
    assertEquals("", topics(tools, config));
    CliToolResult denied = produce(tools, config, "bobs-own");
    assertTrue(
        (denied.out() + denied.err()).contains("Not authorized to access topics: [bobs-own]"),
        denied::toString);

    acls(
        tools,
        broker,
        "--add --allow-principal User:bob --producer --topic bobs- --resource-pattern-type"
            + " prefixed");
    assertEquals("bobs-own\n", topics(tools, config));
    CliToolResult allowed = produce(tools, config, "bobs-own");
    assertFalse((allowed.out() + allowed.err()).contains("ERROR"), allowed::toString);

    String listed =
        acls(oldTools, zooKeeper, "--list --topic bobs-own --resource-pattern-type match");
    assertTrue(listed.contains("principal=User:bob, host=*, operation=WRITE"), listed);
    acls(
        oldTools,
        zooKeeper,
        "--add --deny-principal User:bob --operation Describe --topic bobs-own");
    Await.until(
        "the deny ACL to take effect",
        Duration.ofSeconds(20),
        () -> topics(tools, config).isEmpty());
    acls(tools, broker, "--remove --force --topic bobs-own --resource-pattern-type any");
    assertEquals("bobs-own\n", topics(tools, config));
  }

  /**
   * Members of KIP-848 groups and share groups (KIP-932) call APIs that classic consumers never
   * use, so authorization is tested for each group type.
   */
  @Test
  void readAclAllowsJoiningEveryGroupType() throws IOException {
    String login = login("PLAIN", "carol", "secret");
    String carol = clientConfigFile("SASL_PLAINTEXT", login);
    String consumerProtocolConfig =
        clientConfigFile("SASL_PLAINTEXT", login, "group.protocol=consumer\n");
    String operator = "--bootstrap-server 127.0.0.1:" + PLAINTEXT;
    String client = "--bootstrap-server 127.0.0.1:" + SASL_PLAINTEXT;
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_4_4_0);
    produce(
        tools,
        clientConfigFile("SASL_PLAINTEXT", login("PLAIN", "alice", "secret")),
        "carols-topic");
    acls(
        tools,
        operator,
        "--add --allow-principal User:carol --operation Read --topic carols- --group carols-"
            + " --resource-pattern-type prefixed");
    run(
        tools,
        ApacheCliTool.CONFIGS,
        operator
            + " --alter --entity-type groups --entity-name carols-shared --add-config"
            + " share.auto.offset.reset=earliest");
    String consumeOptions = " --topic carols-topic --max-messages 3 --timeout-ms 30000 --group ";
    String read =
        run(
            tools,
            ApacheCliTool.CONSOLE_CONSUMER,
            client
                + consumeOptions
                + "carols-own --from-beginning --consumer.config "
                + consumerProtocolConfig);
    assertTrue(read.endsWith("one\ntwo\nthree\n"), read);
    String shared =
        run(
            tools,
            ApacheCliTool.CONSOLE_SHARE_CONSUMER,
            client + consumeOptions + "carols-shared --command-config " + carol);
    assertTrue(shared.endsWith("one\ntwo\nthree\n"), shared);
    String describe = client + " --describe --command-config " + carol + " --group ";
    String consumerGroupDescription =
        run(tools, ApacheCliTool.CONSUMER_GROUPS, describe + "carols-own");
    assertTrue(consumerGroupDescription.contains("carols-topic"), consumerGroupDescription);
    String shareGroupDescription =
        run(tools, ApacheCliTool.SHARE_GROUPS, describe + "carols-shared");
    assertTrue(shareGroupDescription.contains("carols-topic"), shareGroupDescription);
  }

  /** An operator, and not only a broker, may abort a hanging transaction (KIP-664). */
  @Test
  void abortingTransactionWithToolRequiresClusterAlterPermission() throws IOException {
    String dave = clientConfigFile("SASL_PLAINTEXT", login("PLAIN", "dave", "secret"));
    String operator = "--bootstrap-server 127.0.0.1:" + PLAINTEXT;
    String[] abort =
        ("--bootstrap-server 127.0.0.1:%d --command-config %s abort --topic daves --partition 0"
                + " --producer-id 7 --producer-epoch 0 --coordinator-epoch 0")
            .formatted(SASL_PLAINTEXT, dave)
            .split(" ");
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_3_9_2);
    run(tools, ApacheCliTool.TOPICS, operator + " --create --topic daves");
    acls(tools, operator, "--add --allow-principal User:dave --operation Read --topic daves");
    CliToolResult denied = tools.run(ApacheCliTool.TRANSACTIONS, abort);
    assertNotEquals(0, denied.exitCode(), denied::toString);
    assertTrue((denied.out() + denied.err()).contains("cluster authorization"), denied::toString);
    acls(tools, operator, "--add --allow-principal User:dave --operation Alter --cluster");
    CliToolResult allowed = tools.run(ApacheCliTool.TRANSACTIONS, abort);
    assertEquals(0, allowed.exitCode(), allowed::toString);
    // This tool leaves its client running, so later tests get a new JVM.
    tools.close();
  }

  private static String run(ApacheCliToolRunner tools, ApacheCliTool tool, String arguments) {
    CliToolResult run = tools.run(tool, arguments.split(" "));
    assertEquals(0, run.exitCode(), run::toString);
    return run.out();
  }

  /**
   * A client that authenticates with a user's delegation token acts as that user, except that it
   * cannot create further tokens. Once the token has expired, the client can no longer
   * authenticate.
   */
  @Test
  void delegationTokenAuthenticatesAsItsOwner() throws IOException {
    String alice = clientConfigFile("SASL_PLAINTEXT", login("PLAIN", "alice", "secret"));
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_3_9_2);
    CliToolResult created = tokens(tools, alice, "--create --max-life-time-period -1");
    assertEquals(0, created.exitCode(), created::toString);
    String[] columns =
        created
            .out()
            .lines()
            .filter(line -> line.contains("User:alice"))
            .findFirst()
            .orElseThrow()
            .split("\\s+", -1);
    String login = login("SCRAM-SHA-512", columns[0], columns[1]);
    String tokenConfig =
        clientConfigFile("SASL_PLAINTEXT", login.replace(";", " tokenauth=\"true\";"));
    CliToolResult produced = produce(tools, tokenConfig, "by-token");
    assertFalse((produced.out() + produced.err()).contains("ERROR"), produced::toString);
    assertTokenCreationRejected("Delegation Token requests are not allowed", tokenConfig);

    String hmacOption = " --hmac " + columns[1];
    CliToolResult renewed = tokens(tools, alice, "--renew --renew-time-period 60000" + hmacOption);
    assertEquals(0, renewed.exitCode(), renewed::toString);
    CliToolResult described = tokens(tools, alice, "--describe --owner-principal User:alice");
    assertTrue(described.out().contains(columns[0]), described::toString);
    CliToolResult expired = tokens(tools, alice, "--expire --expiry-time-period -1" + hmacOption);
    assertEquals(0, expired.exitCode(), expired::toString);
    assertTokenCreationRejected("invalid credentials", tokenConfig);
  }

  /**
   * Asserts that a client that logged in with a delegation token gets the expected error when it
   * tries to create another token.
   */
  private static void assertTokenCreationRejected(String expectedMessage, String tokenConfig) {
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_3_9_2);
    CliToolResult run = tokens(tools, tokenConfig, "--create --max-life-time-period -1");
    assertNotEquals(0, run.exitCode(), run::toString);
    assertTrue((run.out() + run.err()).contains(expectedMessage), run::toString);
  }

  private static CliToolResult tokens(ApacheCliToolRunner tools, String config, String options) {
    return tools.run(
        ApacheCliTool.DELEGATION_TOKENS,
        "--bootstrap-server 127.0.0.1:%d --command-config %s %s"
            .formatted(SASL_PLAINTEXT, config, options)
            .split(" "));
  }

  private static String topics(ApacheCliToolRunner tools, String config) {
    return tools
        .run(
            ApacheCliTool.TOPICS,
            "--bootstrap-server",
            "127.0.0.1:" + SASL_PLAINTEXT,
            "--list",
            "--command-config",
            config)
        .out()
        .lines()
        .filter(line -> !line.isEmpty())
        .map(line -> line + "\n")
        .collect(Collectors.joining());
  }

  private static CliToolResult produce(ApacheCliToolRunner tools, String config, String topic) {
    return tools.runWithInput(
        ApacheCliTool.CONSOLE_PRODUCER,
        MESSAGES,
        "--bootstrap-server",
        "127.0.0.1:" + SASL_PLAINTEXT,
        "--topic",
        topic,
        "--producer.config",
        config);
  }

  @Test
  void wrongPasswordReportsAuthenticationFailure() throws IOException {
    ApacheCliToolRunner tools = tools(ApacheRelease.KAFKA_3_9_2);
    CliToolResult listed =
        tools.run(
            ApacheCliTool.TOPICS,
            "--bootstrap-server",
            "127.0.0.1:" + SASL_PLAINTEXT,
            "--list",
            "--command-config",
            clientConfigFile("SASL_PLAINTEXT", login("SCRAM-SHA-256", "alice", "guess")));
    assertNotEquals(0, listed.exitCode());
    assertTrue(
        (listed.out() + listed.err())
            .contains(
                "Authentication failed during authentication due to invalid credentials with SASL"
                    + " mechanism SCRAM-SHA-256"),
        listed::toString);
  }
}
