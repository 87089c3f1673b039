package io.castellan.compat.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.SelfSignedKeyStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/**
 * One broker with SASL_SSL, SCRAM and an authorizer, and {@code castellan} commands that run
 * against it in this JVM. {@link #ADMIN} is a super user, and {@link #GUEST} has no ACL.
 */
final class SecuredCluster implements AutoCloseable {
  static final String ADMIN = "admin";
  static final String GUEST = "guest";
  private static final String PASSWORD = "fixture-secret";
  private static final String LOGIN = ScramLoginModule.class.getName() + " required";

  private final Path directory;
  private final Path trust;
  private final KafkaCluster cluster;
  private final int port;
  private final Admin admin;

  SecuredCluster(KafkaServer server, Path directory) {
    this.directory = directory;
    SelfSignedKeyStore keys = SelfSignedKeyStore.generate(directory, "broker");
    trust = SelfSignedKeyStore.writeTrustStore(directory.resolve("trust.p12"), keys);
    cluster =
        KafkaCluster.kraft(directory, KafkaCluster.Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(KafkaCluster.Roles.COMBINED, 1);
    port = cluster.addListener(1, "SASL_SSL");
    cluster.configure(
        1,
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL",
        "ssl.keystore.location=" + keys.keys(),
        "ssl.keystore.password=" + SelfSignedKeyStore.PASSWORD,
        "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
        "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=" + LOGIN + ";",
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=" + LOGIN + ";",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        // The node talks to itself on the plaintext listeners, which no command uses.
        "super.users=User:ANONYMOUS;User:" + ADMIN,
        "share.coordinator.state.topic.num.partitions=1",
        "share.coordinator.state.topic.replication.factor=1",
        "share.coordinator.state.topic.min.isr=1");
    cluster.allowError("AuthorizationException");
    cluster.allowError("OutOfOrderSequenceException"); // The batches behind a refused one
    String user = "SCRAM-SHA-256=[name=%s,password=" + PASSWORD + "]";
    cluster.format(
        KafkaServer.CASTELLAN,
        "--add-scram",
        user.formatted(ADMIN),
        "--add-scram",
        user.formatted(GUEST));
    cluster.startAll(server);
    admin = Admin.create(clientConfig());
  }

  String bootstrap() {
    return "127.0.0.1:" + port;
  }

  KafkaCluster nodes() {
    return cluster;
  }

  /** Returns Apache's admin client as the super user. The cluster closes it. */
  Admin admin() {
    return admin;
  }

  /** Returns a new, mutable config for one of Apache's clients, as the super user. */
  Map<String, Object> clientConfig() {
    return clientConfig(ADMIN, PASSWORD);
  }

  Map<String, Object> clientConfig(String user, String password) {
    return new HashMap<>(
        Map.of(
            "bootstrap.servers",
            bootstrap(),
            "security.protocol",
            "SASL_SSL",
            "ssl.truststore.location",
            trust.toString(),
            "ssl.truststore.password",
            SelfSignedKeyStore.PASSWORD,
            "sasl.mechanism",
            "SCRAM-SHA-256",
            "sasl.jaas.config",
            "%s username=\"%s\" password=\"%s\";".formatted(LOGIN, user, password)));
  }

  /** Runs a command as the super user, requires exit code 0, and returns its output. */
  String succeed(String... arguments) throws IOException, InterruptedException {
    CliToolResult result = run(ADMIN, "", arguments);
    assertEquals(0, result.exitCode(), result::toString);
    return result.out();
  }

  /** Runs a command between pipes, as {@link #ADMIN} or {@link #GUEST}. */
  CliToolResult run(String user, String input, String... arguments)
      throws IOException, InterruptedException {
    Path config =
        Files.write(
            directory.resolve(user + ".properties"),
            clientConfig(user, PASSWORD).entrySet().stream().map(Object::toString).toList());
    List<String> line = new ArrayList<>(List.of(arguments));
    line.addAll(List.of("--command-config", config.toString()));
    return CastellanLauncher.toolInJvm(
        line, input, Map.of("XDG_CONFIG_HOME", directory.toString()));
  }

  @Override
  public void close() {
    try (cluster) {
      admin.close();
    }
  }
}
