package io.castellan.server.tool.bundle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.Castellan;
import io.castellan.server.config.ConfigSecrets;
import io.castellan.server.config.HostPort;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Every secret and record here contains "canary", and no archive may. */
class BundleCommandTest {
  private final Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private String input = "";

  BundleCommandTest(@TempDir Path directory) {
    this.directory = directory;
    environment.put("HOME", directory.toString());
  }

  @Test
  void stoppedNodeWithABrokenConfigLosesItsSecrets() throws Exception {
    Path server =
        write(
            "server.properties",
            """
            # the old one was canary-comment
            log.dirs=DIR/data
            num.partitions=many # canary-remark
            ssl.key.password=canary-first\\
              canary-second
            ssl.keystore.pasword=canary-misspelled
            ssl.keystore.key=-----BEGIN PRIVATE KEY-----
            MIIcanaryStrayLine==
            listener.name.a.plain.sasl.jaas.config=x.PlainLoginModule required \\
              user_alice="canary alice" \\
              password=canary-plain;
            user_bob="canary-stray";
            broker.rack=a\\
            ssl.truststore.password=canary-joined
            rsm.config.storage.aws.secret.access.key=canary-s3
            sasl.oauthbearer.jwks.endpoint.url=https://id:canary-url@idp.invalid/keys?k=canary-query
            castellan.console.alert.webhook.url=https://hooks.invalid/canary-hook
            castellan.initial.scram.users=SCRAM-SHA-256=[name=a,password=canary-scram]
            config.providers=env
            config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
            password.encoder.secret=${env:PROVIDED}
            """);
    Path zoo =
        write(
            "zoo.cfg",
            """
            dataDir=DIR/zk
            tickTime=1234
            ssl.keyStore.password=canary-zoo
            ssl.trustStore.passwordPath=DIR/pw
            DigestAuthenticationProvider.superDigest=super:canary-digest
            """);
    Path rabbit =
        write(
            "rabbitmq.conf",
            """
            heartbeat = 77 # canary-note
            default_pass = 'canary#rabbit'
            anonymous_login_pass = $(INDIRECT)
            load_definitions = $(CASTELLAN_CONF_DIR)/definitions.json
            """);
    write(
        "advanced.config",
        "[{rabbit, [{channel_max, 55}, {default_pass, <<\"canary-erlang\">>}]}]. % canary-term");
    write(
        "definitions.json",
        "{\"users\":[{\"password\": \"canary-user\", \"password_hash\":\"canary-hash\"}], \"src-uri\":\"amqp://u:canary-shovel@h\"}");
    write("pw", "canary-path\n");
    write(".erlang.cookie", "CANARYCOOKIE");
    write("zk/myid", "1");
    write("data/00000000000000000000.log", "canary-record");
    write("data/hs_err_pid1.log", "canary-memory");
    Path jaas =
        write(
            "jaas.conf",
            "Server { x.DigestLoginModule required /* canary-why */ user_super=\"canary-jaas\"; };");
    environment.putAll(
        Map.of(
            "PROVIDED",
            "canary-provided",
            "INDIRECT",
            "canary-indirect",
            "LOG_DIR",
            directory + "/data",
            "CASTELLAN_OPTS",
            "-Dodd=canary-odd -Djavax.net.ssl.keyStorePassword=canary-jvm -Djava.security.auth.login.config="
                + jaas));
    write(
        "castellan.log",
        "oldest\n"
            + "filler\n".repeat(200_000)
            + """
            quoted: canary-firstcanary-second canary alice canary-plain canary-stray canary-s3 canary-url canary-scram
            quoted: MIIcanaryStrayLine canary-provided canary-zoo canary-path canary-digest canary#rabbit canary-indirect
            quoted: canary-erlang canary-user canary-hash canary-shovel CANARYCOOKIE canary-jaas canary-jvm
            in no config: ssl.key.password = an old canary
            {"client_secret":"canary-json"}
            Authorization: Basic canary
            amqps://u:p@canary/x@host eyJhbGciOiJub25l.canary.
            -----BEGIN PRIVATE KEY-----
            canary
            -----END PRIVATE KEY-----
            newest
            """);

    String text =
        bundle(
            0,
            "--server-properties=" + server,
            "--zoo-cfg=" + zoo,
            "--rabbitmq-conf=" + rabbit,
            "--log-size=1");

    assertHas(
        text,
        "num.partitions=many",
        "ssl.keystore.pasword=[hidden]",
        "idp.invalid/keys",
        "tickTime=1234",
        "heartbeat=77",
        "channel_max=55",
        "Server: x.DigestLoginModule",
        "[earlier lines are left out]",
        "newest",
        "has no threads",
        "inspect-2.txt");
    assertFalse(text.contains("oldest"));
  }

  @Test
  void firstUsersPasswordsAreRemovedFromLogs() {
    var redactor = new Redactor();
    redactor.learn(Map.of("castellan.initial.scram.users", "alice=canary-a,bob=canary%2Cbob"));

    assertEquals(
        "alice [hidden] [hidden] [hidden]",
        redactor.hideKnown("alice canary-a canary%2Cbob canary,bob"));
  }

  @Test
  void clusterIdIsShown() {
    assertEquals(
        "cluster.id=abcdef\n",
        new Redactor().settings(Map.of("cluster.id", "abcdef"), ConfigSecrets::isPublic));
  }

  @Test
  void registryShowsItsBrokersButNotItsLogin() {
    assertEquals(
        "kafkastore.bootstrap.servers=a:1\nkafkastore.sasl.jaas.config=[hidden]\n",
        new Redactor()
            .settings(
                Map.of(
                    "kafkastore.bootstrap.servers", "a:1", "kafkastore.sasl.jaas.config", "canary"),
                ConfigSecrets::isPublic));
  }

  @Test
  void containerVariablesAreTranslatedAndHidden() throws Exception {
    var node =
        new LocalNode(
            null,
            directory,
            List.of("--from-env"),
            Map.of(
                "KAFKA_NUM_PARTITIONS",
                "7",
                "KAFKA_LOG_DIRS",
                directory.toString(),
                "KAFKA_SSL_KEY_PASSWORD",
                "canary-key",
                "KAFKA_ODD",
                "canary-odd",
                "KAFKA_CLIENT_PASSWORDS",
                "canary-one,canary-two",
                "OTHER",
                "canary-other"));
    var redactor = new Redactor();
    Path file = directory.resolve("env.zip");
    try (var archive = new BundleArchive(file, redactor)) {
      new NodeSettings(node, redactor).addTo(archive);
      archive.write("log", "canary-two canary-key");
      assertEquals(List.of(), archive.finish().missing());
    }

    assertHas(contents(file), "num.partitions=7", "KAFKA_NUM_PARTITIONS=7", "KAFKA_ODD=[hidden]");
  }

  @Test
  void portOffsetLeadsToTheNodesOwnPortsAndData() throws Exception {
    write("server.properties", "listeners=PLAINTEXT://:9092\nlog.dirs=data/kafka\n");
    var settings =
        new NodeSettings(
            new LocalNode(
                null,
                directory,
                List.of("--port-offset=100", "--server-properties=server.properties"),
                Map.of()),
            new Redactor());

    assertEquals(Optional.of(new HostPort("127.0.0.1", 9192)), settings.listener("PLAINTEXT"));
    assertEquals(
        List.of(List.of(directory.resolve("data/kafka-offset-100"))), settings.dataDirectories());
  }

  @Test
  void stoppedServiceOfThePackageHasItsOwnFiles() throws Exception {
    Path config = write("etc/castellan/my broker.properties", "");
    write(
        "etc/default/castellan",
        "#CASTELLAN_ARGS=x\nCASTELLAN_ARGS=\"--server-properties \\\n'"
            + config
            + "'\"\nCASTELLAN_OPTS=-Da=b\n");

    LocalNode node =
        new NodeSelection().select(directory.resolve("usr/share/castellan"), Map.of(), true).get(0);

    assertEquals(config, node.file(LocalNode.SERVER_PROPERTIES));
    assertEquals(Map.of("a", "b"), node.systemProperties());
  }

  @Test
  void existingFileIsKeptAndGapsAreNamed() throws Exception {
    Path file = write("old.zip", "old");
    assertEquals(
        2,
        CommandRun.of(
                environment, "", false, "bundle", "--no-nodes", "--no-cluster", "--output=" + file)
            .exitCode());
    assertEquals("old", Files.readString(file));

    input = "canary\n" + "filler\n".repeat(350_000) + "piped\n";
    assertHas(
        bundle(
            1,
            "--no-nodes",
            "--log-size=1",
            "--logs=-",
            "--logs=" + write("segment", "\0\0canary"),
            "--bootstrap-server=127.0.0.1:" + FreePorts.free()),
        "filler\npiped",
        "is not a text file",
        "Missing: cluster: no broker responds");
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(OS.LINUX)
  void runningServerIsFoundAndDumped() throws Exception {
    String broker = "127.0.0.1:" + FreePorts.free();
    Path config =
        write(
            "server.properties",
            """
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://%s,CONTROLLER://127.0.0.1:%2$d
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@127.0.0.1:%2$d
            log.dirs=relative
            castellan.console.listener=127.0.0.1:%3$d
            castellan.console.ui.enabled=false
            """
                .formatted(broker, FreePorts.free(), FreePorts.free()));
    var builder =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/java",
            "-XX:TieredStopAtLevel=1",
            "-Xmx256m",
            "-XX:OnError=echo canary",
            "-Dodd=canary-odd",
            "-Dcastellan.readyFile=ready",
            "-Dcastellan.log.level=TRACE",
            "-cp",
            System.getProperty("java.class.path"),
            Castellan.class.getName(),
            "run",
            "--server-properties",
            "server.properties",
            "--override",
            "ssl.key.password=canary override",
            "--override=num.partitions=2");
    builder.environment().put("JAVA_TOOL_OPTIONS", "-Dzookeeper.ssl.keyStore.password=canary-tool");
    Process server =
        builder
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("console").toFile())
            .start();
    try {
      Await.until("the server is ready", () -> Files.exists(directory.resolve("ready")));
      Map<String, Object> client = Map.of("bootstrap.servers", broker);
      try (Admin admin = Admin.create(client);
          var producer =
              new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
        var edits =
            Stream.of("listener.name.other.ssl.key.password", "plugin.login")
                .map(key ->
                    new AlterConfigOp(
                        new ConfigEntry(key, "canary-dynamic"), AlterConfigOp.OpType.SET))
                .toList();
        admin
            .incrementalAlterConfigs(
                Map.of(new ConfigResource(ConfigResource.Type.BROKER, "1"), edits))
            .all()
            .get();
        producer.send(new ProducerRecord<>("orders", "canary-key", "canary-value")).get();
      }

      assertHas(
          bundle(0, "--server-properties=" + config),
          "Full thread dump",
          "Castellan.main",
          "kafka_server_",
          "broker started id=",
          "num.partitions=2",
          "-Xmx256m",
          "relative/orders-0",
          "\"name\":\"orders\"",
          "cluster/quorum.json",
          "other.ssl.key.password=[hidden]");

      assertEquals(
          0, new ProcessBuilder("sh", "-c", "kill -STOP " + server.pid()).start().waitFor());
      // Without an endpoint in the file, the test does not wait for the metrics to time out.
      Files.writeString(config, "log.dirs=relative\n");
      assertHas(
          bundle(1, "--pid=" + server.pid(), "--no-cluster"),
          "the process is suspended",
          "(java) T",
          "broker started id=");
    } finally {
      server.destroyForcibly().waitFor();
    }
  }

  private String bundle(int exitCode, String... options) throws Exception {
    Path file = directory.resolve(UUID.randomUUID() + ".zip");
    CommandRun run =
        CommandRun.of(
            environment,
            input,
            false,
            Stream.concat(Stream.of("bundle", "--output=" + file), Stream.of(options))
                .toArray(String[]::new));
    assertEquals(exitCode, run.exitCode(), run::toString);
    assertFalse(run.toString().contains("canary"), run::toString);
    return contents(file);
  }

  private static String contents(Path file) throws IOException {
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    StringBuilder text = new StringBuilder();
    try (var zip = new ZipFile(file.toFile())) {
      for (ZipEntry entry : zip.stream().toList()) {
        text.append(new String(zip.getInputStream(entry).readAllBytes(), UTF_8)).append('\n');
      }
    }
    assertEquals(
        List.of(),
        text.toString()
            .lines()
            .filter(line -> line.toLowerCase(Locale.ROOT).contains("canary"))
            .toList());
    return text.toString();
  }

  private static void assertHas(String text, String... parts) {
    assertEquals(List.of(), Stream.of(parts).filter(part -> !text.contains(part)).toList());
  }

  private Path write(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    return Files.writeString(file, text.replace("DIR/", directory + "/"));
  }
}
