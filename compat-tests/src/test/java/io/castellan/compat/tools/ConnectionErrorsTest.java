package io.castellan.compat.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.server.Node;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** A command names the setting or port that is wrong. */
class ConnectionErrorsTest {
  private static final String MODULE =
      "org.apache.kafka.common.security.plain.PlainLoginModule required";
  private static final String LOGIN = "--user u --password-stdin --mechanism PLAIN ";

  @TempDir Path home;

  @Test
  void onCastellan() throws Exception {
    checkListeners(KafkaServer.CASTELLAN);
  }

  @Test
  @FullMatrix
  void onApacheKafka() throws Exception {
    checkListeners(KafkaServer.APACHE_4_4);
  }

  @Test
  void onOtherServers() throws Exception {
    int client = FreePorts.free();
    int admin = FreePorts.free();
    Path config =
        Files.write(
            home.resolve("zoo.cfg"),
            List.of(
                "dataDir=" + home.resolve("data"),
                "clientPort=" + client,
                "clientPortAddress=127.0.0.1",
                "admin.enableServer=true",
                "admin.serverAddress=127.0.0.1",
                "admin.serverPort=" + admin));
    Node node = Node.start(ZooCfg.load(config, Map.of()), null);
    try (node) {
      assertAll(
          says(client, "", "is a ZooKeeper server"),
          says(client, "--tls", "is a ZooKeeper server"),
          says(admin, "", "is an HTTP server"));
    }
  }

  private void checkListeners(KafkaServer server) throws Exception {
    SelfSignedKeyStore keys = SelfSignedKeyStore.generate(home, "broker", "ip:127.0.0.1");
    Path stranger = SelfSignedKeyStore.generate(home, "stranger", "dns:other").writePem();
    Path own = keys.writePem();
    String trust = "--ca-file " + own;
    try (var cluster =
        KafkaCluster.kraft(home, KafkaCluster.Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(KafkaCluster.Roles.COMBINED, 1)) {
      int plain = cluster.port(1);
      int sasl = cluster.addListener(1, "SASL");
      int both = cluster.addListener(1, "BOTH");
      int mutual = cluster.addListener(1, "MUTUAL");
      int misnamed = cluster.addListener(1, "MISNAMED");
      int hidden = cluster.addListener(1, "HIDDEN");
      cluster.configure(
          1,
          "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT,BOTH:SASL_SSL,MUTUAL:SSL,MISNAMED:SSL,HIDDEN:PLAINTEXT",
          "advertised.listeners=PLAINTEXT:%d,BOTH:%d,MUTUAL:%d,HIDDEN:%d"
              .formatted(plain, both, mutual, FreePorts.free())
              .replace(":", "://127.0.0.1:"),
          "ssl.keystore.type=PEM",
          "ssl.keystore.location=" + own,
          "ssl.truststore.type=PEM",
          "ssl.truststore.location=" + own,
          "listener.name.misnamed.ssl.keystore.location=" + stranger,
          "listener.name.mutual.ssl.client.auth=required",
          "sasl.enabled.mechanisms=PLAIN",
          "listener.name.sasl.plain.sasl.jaas.config=" + MODULE + " user_u=\"another\";",
          "listener.name.both.plain.sasl.jaas.config=" + MODULE + " user_u=\"s3cret\";");
      cluster.allowError("InvalidRequestException");
      cluster.format(KafkaServer.CASTELLAN);
      cluster.startAll(server);
      assertAll(
          says(both, LOGIN + trust, "exit 0"),
          says(mutual, trust + " --key-file " + own, "exit 0"),
          says(both, "", "requires TLS"),
          says(both, LOGIN, "requires TLS. Set security.protocol=SASL_SSL"),
          says(plain, trust, "does not use TLS"),
          says(sasl, LOGIN + trust, "TLS port, or set security.protocol=SASL_PLAINTEXT"),
          says(
              sasl,
              "",
              "requires a SASL login. Set security.protocol=SASL_PLAINTEXT, sasl.mechanism=PLAIN"),
          says(both, trust, "requires a SASL login. Set security.protocol=SASL_SSL"),
          says(plain, LOGIN, "does not use SASL"),
          says(sasl, "--user u --password-stdin", "SCRAM-SHA-512. Set sasl.mechanism=PLAIN"),
          says(sasl, LOGIN, "rejected the credentials. Check the login"),
          says(both, LOGIN + "--tls", "unknown authority"),
          says(misnamed, "--ca-file " + stranger, "not for the host name 127.0.0.1"),
          says(mutual, trust, "because it requires a client certificate"),
          says(mutual, trust + " --key-file " + stranger, "does not trust the client certificate"),
          says(cluster.controllerPort(1), "", "KRaft controller"),
          says(hidden, "", "advertised.listeners"));
    }
  }

  private Executable says(int port, String options, String expected) {
    return () -> {
      String created =
          run("profile create it --replace --bootstrap-server 127.0.0.1:" + port + " " + options);
      assertTrue(created.startsWith("exit 0"), created);
      long start = System.nanoTime();
      String said = run("rebalance --profile it");

      assertTrue(said.contains(expected), expected + ": " + said);
      assertTrue(
          System.nanoTime() - start < TimeUnit.SECONDS.toNanos(20),
          "waited for the request's timeout: " + said);
    };
  }

  private String run(String line) throws InterruptedException {
    var text = new ByteArrayOutputStream();
    var out = new PrintStream(text, true, UTF_8);
    var terminal =
        new Terminal(new ByteArrayInputStream("s3cret".getBytes(UTF_8)), out, out, false, false);
    return "exit "
        + CommandTree.run(List.of(line.split(" ")), terminal, Map.of("HOME", home.toString()))
        + "\n"
        + text.toString(UTF_8);
  }
}
