package io.castellan.server.amqpnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.tls.TestIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(240)
class ClusterTlsTest {
  private static final String SERVER = "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS";
  private static final String TOOL = "RABBITMQ_CTL_ERL_ARGS";

  @TempDir static Path keys;
  @TempDir Path root;

  @BeforeAll
  static void createKeys() throws Exception {
    for (String name : List.of("node", "stranger")) {
      TestIdentity identity =
          TestIdentity.create(
              keys,
              "-keyalg EC -ext san=" + (name.equals("node") ? "ip:127.0.0.1" : "dns:elsewhere"));
      Files.writeString(keys.resolve(name), identity.pem());
      Files.writeString(keys.resolve(name + ".ca"), identity.certificatePem());
    }
  }

  /** Each pair of neighboring steps works together. Of two nodes, a quorum queue needs both. */
  @Test
  void aClusterTurnsTlsOnOneNodeAtATime() throws Exception {
    try (TestNode a = new TestNode(root, "a");
        TestNode b = new TestNode(root, "b")) {
      a.start();
      restart(b, "accept");
      b.command("stop_app");
      b.command("join_cluster", a);
      b.command("start_app");
      a.publish("quorum", "kept");
      restart(a, "connect");
      a.publish("quorum", "half");
      restart(b, "require");
      for (TestNode node : List.of(a, b)) {
        node.publish("quorum", "x".repeat(1 << 20));
        assertEquals("kept", node.peek("quorum"));
      }

      b.variables.put(TOOL, flags("stranger", "node"));
      assertFails(IOException.class, "trusts the other's certificate", () -> b.get("status"));
      b.variables.put(TOOL, flags("node", "stranger"));
      assertFails(IOException.class, "trusts the other's certificate", () -> b.get("status"));
      b.variables.remove(TOOL);
      assertFails(IOException.class, "the node requires TLS", () -> b.get("status"));
      // The last to stop would wait for a quorum.
      List.of(a, b).parallelStream().forEach(TestNode::close);
    }
  }

  @Test
  void flagsOnSeveralLinesEncryptAndAToolChecksWhatItIsToldTo() throws Exception {
    try (TestNode a = new TestNode(root, "a")) {
      String text =
          """
          SERVER_ADDITIONAL_ERL_ARGS="-pa $ERL_SSL_PATH \\
            -proto_dist inet_tls
            -ssl_dist_opt server_certfile %s \\
            -ssl_dist_opt server_secure_renegotiate true client_secure_renegotiate true"
          RABBITMQ_CTL_ERL_ARGS="$SERVER_ADDITIONAL_ERL_ARGS"
          """
              .formatted(keys.resolve("stranger"));
      a.variables.put("RABBITMQ_CONF_ENV_FILE", "" + Files.writeString(root.resolve("env"), text));
      assertTrue(a.config().warnings().toString().contains("does not verify"));
      a.start().publish("stream", "through the node's own port");

      String verifying =
          "-proto_dist inet_tls -ssl_dist_opt client_cacertfile " + keys.resolve("stranger.ca");
      a.variables.put(TOOL, verifying);
      assertFails(
          IOException.class, "No subject alternative names matching", () -> a.get("status"));
      a.variables.put(TOOL, verifying + " client_server_name_indication disable");
      assertEquals("a", a.cluster("nodes"));
    }
  }

  @Test
  void incompleteOptionsStopTheStart() throws Exception {
    TestNode a = new TestNode(root, "a", "castellan.distribution.tls = accept");
    assertFails(ConfigException.class, "needs -proto_dist inet_tls", a::config);
    String served = "-ssl_dist_opt server_certfile " + keys.resolve("node");
    Map.of(
            "",
            "needs server.certfile",
            "-ssl_dist_optfile " + root.resolve("absent"),
            "not a readable file",
            "-ssl_dist_opt server_certfile",
            "takes pairs",
            served + " server_verify_fun {m,f,s}",
            "server.verify_fun is not supported",
            served + " client_verify verify_peer",
            "needs client.cacertfile",
            served + " server_verify verify_peer server_cacertfile " + keys.resolve("node.ca"),
            "needs client.certfile")
        .forEach((options, error) -> {
          a.variables.put(SERVER, "-proto_dist inet_tls " + options);
          assertFails(ConfigException.class, error, a::config);
        });
  }

  private void restart(TestNode node, String step) throws Exception {
    node.close();
    node.variables.put(SERVER, flags("node", "node"));
    node.variables.put(TOOL, flags("node", "node"));
    Files.writeString(
        node.config().configFiles().get(0),
        "castellan.distribution.tls = " + step + "\n",
        StandardOpenOption.APPEND);
    assertEquals(List.of(), node.config().warnings());
    node.start();
  }

  private String flags(String own, String trusted) throws IOException {
    String text =
        """
        [{server, [{certfile, "%1$s"}, {cacertfile, "%2$s"}, {verify, verify_peer},
                   {fail_if_no_peer_cert, true}, {versions, ['tlsv1.3', 'tlsv1.2']}]},
         {client, [{certfile, "%1$s"}, {cacertfile, "%2$s"}, {verify, verify_peer},
                   {customize_hostname_check,
                    [{match_fun, public_key:pkix_verify_hostname_match_fun(https)}]}]}].
        """
            .formatted(keys.resolve(own), keys.resolve(trusted + ".ca"));
    return "-proto_dist inet_tls -ssl_dist_optfile "
        + Files.writeString(root.resolve(own + trusted), text);
  }

  private static void assertFails(Class<? extends Exception> type, String part, Executable action) {
    String message = "" + assertThrows(type, action).getMessage();
    assertTrue(message.contains(part), message);
  }
}
