package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.AuthCalls;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.Kdc;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Workspace;
import java.io.IOException;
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
@ExtendWith(LeakCheck.class)
class KerberosTest {
  private static final String SERVER = "zookeeper/zk1.castellan.example";

  /** The principal of each JAAS section. */
  private static final Map<String, String> LOGINS =
      new TreeMap<>(
          Map.of("Server", SERVER, "Alice", "alice", "Worker", "worker/host7.castellan.example"));

  private static final Workspace WORKSPACE = new Workspace("kerberos");
  private static final List<String> JVM = new ArrayList<>(Jvm.LIGHT);
  private static final List<Kdc> KDC = new ArrayList<>();
  private static Path jaas = Path.of("");

  @BeforeAll
  static void startKdc() throws Exception {
    Path directory = WORKSPACE.directory("kdc");
    Kdc kdc = new Kdc(directory);
    KDC.add(kdc);
    StringBuilder sections = new StringBuilder();
    for (Map.Entry<String, String> login : LOGINS.entrySet()) {
      sections.append("%s { %s };%n".formatted(login.getKey(), kdc.login(login.getValue())));
    }
    jaas = Files.writeString(directory.resolve("jaas.conf"), sections);
    Files.writeString(directory.resolve("principal"), SERVER + "@" + Kdc.REALM);
    JVM.add(kdc.option());
    JVM.add("-Djava.security.auth.login.config=" + jaas);
  }

  @AfterAll
  static void stopKdc() {
    KDC.forEach(Kdc::close);
    WORKSPACE.close();
  }

  @Test
  void usesFullPrincipalNameByDefault() throws IOException {
    String ours = sameAsStock();
    assertTrue(ours.contains("31 sasl alice@" + Kdc.REALM + ";"), ours);
    assertTrue(ours.contains("31 sasl worker/host7.castellan.example@" + Kdc.REALM + ";"), ours);
  }

  @Test
  void removesHostAndRealmWhenConfigured() throws IOException {
    String ours =
        sameAsStock(
            "kerberos.removeHostFromPrincipal=true", "kerberos.removeRealmFromPrincipal=true");
    assertTrue(ours.contains("31 sasl alice;"), ours);
    assertTrue(ours.contains("31 sasl worker;"), ours);
  }

  @Test
  void appliesAuthToLocalRules() throws IOException {
    String ours =
        sameAsStock(
            "kerberos.removeRealmFromPrincipal=true",
            "security.auth_to_local=RULE:[2:$1-of-$2@$0](worker-of-.*)s/@.*//  DEFAULT");
    assertTrue(ours.contains("31 sasl alice;"), ours);
    assertTrue(
        ours.contains("31 sasl worker-of-host7.castellan.example/host7.castellan.example;"), ours);
  }

  private static String sameAsStock(String... naming) throws IOException {
    List<String> lines = new ArrayList<>(List.of(naming));
    lines.add("authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
    int port = Ports.free();
    String stock;
    try (ServerProcess server =
        StockServers.zooKeeper(
            StockRelease.ZOOKEEPER_3_9_6, WORKSPACE.directory("stock"), port, lines, JVM)) {
      stock = transcript(port);
      server.stop();
    }
    try (ServerProcess server =
        CastellanProcess.zooKeeper(WORKSPACE.directory("ours"), port, lines, JVM)) {
      String ours = transcript(port);
      Transcripts.assertEqual("> ", stock, ours);
      server.stop();
      return ours;
    }
  }

  private static String transcript(int port) {
    StringBuilder all = new StringBuilder();
    try (ToolRunner client = ToolRunner.withOwnClients(StockRelease.ZOOKEEPER_3_9_6)) {
      for (String section : List.of("Alice", "Worker")) {
        ToolRun run =
            client.run(
                AuthCalls.class.getName(),
                List.of("127.0.0.1:" + port, "", jaas.toString(), section),
                List.of(),
                false);
        assertEquals(0, run.exitCode(), () -> run.out() + run.err());
        all.append(run.out());
      }
    }
    assertTrue(all.indexOf("[SyncConnected, SaslAuthenticated]") >= 0, all::toString);
    return all.toString();
  }
}
