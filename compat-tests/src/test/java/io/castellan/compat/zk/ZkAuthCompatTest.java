package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZkAuthenticationProbe;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that Apache clients authenticate, and fail to, in the same way on Castellan as on Apache
 * ZooKeeper 3.9.6.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkAuthCompatTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("auth");
  private static final List<String> LINES =
      List.of(
          "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
          // Turn FIPS mode off, because the 3.9 server otherwise disables DIGEST-MD5.
          "fips-mode=false",
          "superUser.1=super",
          "DigestAuthenticationProvider.superDigest=super:xQJmxLMiHGwaqBvst5y6rkB6HQs=");

  private static final String JAAS =
      """
      Server {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        user_bob="secret"
        user_super="admin";
      };
      Bob {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        username="bob" password="secret";
      };
      Super {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        username="super" password="admin";
      };
      Wrong {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        username="bob" password="guess";
      };
      Nobody {
        org.apache.zookeeper.server.auth.DigestLoginModule required
        username="nobody" password="secret";
      };
      """;

  private static ApacheAndCastellanZkServers servers;
  private static Path jaas = Path.of("");

  @BeforeAll
  static void start() throws IOException {
    jaas = Files.writeString(WORKSPACE.directory("jaas").resolve("jaas.conf"), JAAS);
    servers =
        new ApacheAndCastellanZkServers(
            directory -> LINES, "-Djava.security.auth.login.config=" + jaas);
  }

  @AfterAll
  static void stop() {
    servers.close();
    WORKSPACE.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZOOKEEPER_3_4_14", "ZOOKEEPER_3_9_6"})
  void authenticationResultsMatchApache(ApacheRelease release) throws Exception {
    try (ApacheCliToolRunner client = ApacheCliToolRunner.withTestClients(release)) {
      String apache =
          servers.assertSameTranscript(
              "auth-client-" + release.version() + "-server", port -> transcript(client, port));
      assertTrue(apache.contains("> sasl as Bob\n[SyncConnected, SaslAuthenticated]"), apache);
    }
  }

  private static String transcript(ApacheCliToolRunner client, int port) {
    StringBuilder all = new StringBuilder(runScenario(client, port));
    for (String section : List.of("Bob", "Super", "Wrong", "Nobody")) {
      all.append(runScenario(client, port, section));
    }
    return all.toString();
  }

  private static String runScenario(ApacheCliToolRunner client, int port, String... section) {
    List<String> arguments =
        new ArrayList<>(List.of("127.0.0.1:" + port, "/" + client.release().id(), jaas.toString()));
    arguments.addAll(List.of(section));
    CliToolResult run =
        client.run(ZkAuthenticationProbe.class.getName(), arguments, List.of(), false);
    assertEquals(0, run.exitCode(), () -> run.out() + run.err());
    return run.out();
  }
}
