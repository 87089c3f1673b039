package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZkAuthenticationProbe;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that Apache clients see the same behavior on Castellan as on Apache ZooKeeper 3.9.6 when
 * authentication is enforced or SASL failures are allowed.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkRequiredAuthCompatTest {
  private static final String SASL =
      "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

  private static final String JAAS =
      """
      Server {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        user_bob="secret";
      };
      Bob {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        username="bob" password="secret";
      };
      Wrong {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        username="bob" password="guess";
      };
      """;

  private static final ApacheCliToolRunner CLIENT =
      ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6);

  @AfterAll
  static void closeClient() {
    CLIENT.close();
  }

  @Test
  void disconnectsClientNotAuthenticatedWithEnforcedScheme() throws Exception {
    String apache =
        assertSameAsApache(
            "enforced-scheme",
            List.of("enforce.auth.enabled=true", "enforce.auth.schemes=digest"),
            List.of(""));
    assertTrue(apache.contains("> create as alice\n"), apache);
  }

  @Test
  void closesUnauthenticatedClientWhenSaslIsRequired() throws Exception {
    String apache =
        assertSameAsApache(
            "sasl-required",
            List.of(SASL, "fips-mode=false", "sessionRequireClientSASLAuth=true"),
            List.of("", "Bob", "Wrong"));
    assertTrue(apache.contains("> sasl as Bob\n[SyncConnected, SaslAuthenticated]"), apache);
  }

  @Test
  void allowSaslFailedClientsKeepsClientConnectedAfterSaslFailure() throws Exception {
    assertSameAsApache(
        "sasl-failure-allowed",
        List.of(SASL, "fips-mode=false", "allowSaslFailedClients=true"),
        List.of("Bob", "Wrong"));
  }

  /** Asserts that the client's output is the same for both servers, and returns it. */
  private static String assertSameAsApache(String name, List<String> lines, List<String> sections)
      throws Exception {
    try (TempServerDirectories workspace = new TempServerDirectories("required-auth")) {
      Path jaas = Files.writeString(workspace.directory("jaas").resolve("jaas.conf"), JAAS);
      try (ApacheAndCastellanZkServers servers =
          new ApacheAndCastellanZkServers(
              directory -> lines, "-Djava.security.auth.login.config=" + jaas)) {
        return servers.assertSameTranscript(
            "auth-" + name, port -> transcript(port, jaas.toString(), sections));
      }
    }
  }

  private static String transcript(int port, String jaas, List<String> sections) {
    StringBuilder all = new StringBuilder();
    for (String section : sections) {
      List<String> arguments = new ArrayList<>(List.of("127.0.0.1:" + port, "/r", jaas));
      if (!section.isEmpty()) {
        arguments.add(section);
      }
      CliToolResult run =
          CLIENT.run(ZkAuthenticationProbe.class.getName(), arguments, List.of(), false);
      assertEquals(0, run.exitCode(), () -> run.out() + run.err());
      // After the server closes the session, a request fails with CONNECTIONLOSS or
      // SESSIONCLOSEDREQUIRESASLAUTH, depending on whether the client has noticed the close. Treat
      // both errors alike.
      all.append(run.out().replace("CONNECTIONLOSS", "SESSIONCLOSEDREQUIRESASLAUTH"));
    }
    return all.toString();
  }
}
