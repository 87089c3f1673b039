package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZkAuthenticationProbe;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.EmbeddedKdc;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks, with a real KDC, that an Apache client authenticates with GSSAPI and gets the same
 * principal name on Castellan as on Apache ZooKeeper 3.9.6.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkKerberosCompatTest {
  private static final String SERVER = "zookeeper/zk1.castellan.example";

  /** Maps the name of each JAAS section to the Kerberos principal that it logs in as. */
  private static final Map<String, String> LOGINS =
      new TreeMap<>(
          Map.of("Server", SERVER, "Alice", "alice", "Worker", "worker/host7.castellan.example"));

  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("kerberos");
  private static final List<String> JVM = new ArrayList<>();
  private static final ApacheCliToolRunner CLIENT =
      ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6);
  private static final List<EmbeddedKdc> KDC = new ArrayList<>();
  private static Path jaas = Path.of("");

  @BeforeAll
  static void startKdc() throws Exception {
    Path directory = WORKSPACE.directory("kdc");
    EmbeddedKdc kdc = new EmbeddedKdc(directory);
    KDC.add(kdc);
    StringBuilder sections = new StringBuilder();
    for (Map.Entry<String, String> login : LOGINS.entrySet()) {
      sections.append(
          "%s { %s };%n".formatted(login.getKey(), kdc.createJaasLogin(login.getValue())));
    }
    jaas = Files.writeString(directory.resolve("jaas.conf"), sections);
    Files.writeString(directory.resolve("principal"), SERVER + "@" + EmbeddedKdc.REALM);
    JVM.add(kdc.jvmOption());
    JVM.add("-Djava.security.auth.login.config=" + jaas);
  }

  @AfterAll
  static void stopKdc() {
    CLIENT.close();
    KDC.forEach(EmbeddedKdc::close);
    WORKSPACE.close();
  }

  @Test
  void usesFullPrincipalNameByDefault() throws Exception {
    String castellan = assertSameAsApache("default");
    assertTrue(castellan.contains("31 sasl alice@" + EmbeddedKdc.REALM + ";"), castellan);
    assertTrue(
        castellan.contains("31 sasl worker/host7.castellan.example@" + EmbeddedKdc.REALM + ";"),
        castellan);
  }

  @Test
  void removesHostAndRealmFromPrincipalWhenConfigured() throws Exception {
    String castellan =
        assertSameAsApache(
            "short-names",
            "kerberos.removeHostFromPrincipal=true",
            "kerberos.removeRealmFromPrincipal=true");
    assertTrue(castellan.contains("31 sasl alice;"), castellan);
    assertTrue(castellan.contains("31 sasl worker;"), castellan);
  }

  @Test
  void appliesAuthToLocalRules() throws Exception {
    String castellan =
        assertSameAsApache(
            "rules",
            "kerberos.removeRealmFromPrincipal=true",
            "security.auth_to_local=RULE:[2:$1-of-$2@$0](worker-of-.*)s/@.*//  DEFAULT");
    assertTrue(castellan.contains("31 sasl alice;"), castellan);
    assertTrue(
        castellan.contains("31 sasl worker-of-host7.castellan.example/host7.castellan.example;"),
        castellan);
  }

  private static String assertSameAsApache(String name, String... naming) throws Exception {
    List<String> lines = new ArrayList<>(List.of(naming));
    lines.add("authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
    try (ApacheAndCastellanZkServers servers =
        new ApacheAndCastellanZkServers(directory -> lines, JVM.toArray(String[]::new))) {
      return servers.assertSameTranscript("kerberos-" + name, ZkKerberosCompatTest::transcript);
    }
  }

  private static String transcript(int port) {
    StringBuilder all = new StringBuilder();
    for (String section : List.of("Alice", "Worker")) {
      CliToolResult run =
          CLIENT.run(
              ZkAuthenticationProbe.class.getName(),
              List.of("127.0.0.1:" + port, "", jaas.toString(), section),
              List.of(),
              false);
      assertEquals(0, run.exitCode(), () -> run.out() + run.err());
      all.append(run.out());
    }
    assertTrue(all.indexOf("[SyncConnected, SaslAuthenticated]") >= 0, all::toString);
    return all.toString();
  }
}
