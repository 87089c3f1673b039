package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that Apache clients use TLS with Castellan as with Apache ZooKeeper 3.9.6, on both the
 * secure port and a unified port.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkTlsCompatTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("tls");
  private static final Path KEYS = WORKSPACE.directory("keys");
  private static final int APACHE_PORT = FreePorts.free();
  private static final int APACHE_TLS_PORT = FreePorts.free();
  private static final int PORT = FreePorts.free();
  private static final int TLS_PORT = FreePorts.free();
  private static final int APACHE_ADMIN_PORT = FreePorts.free();
  private static final int ADMIN_PORT = FreePorts.free();
  private static final List<ServerProcess> SERVERS = new ArrayList<>();
  private static final List<String> BOB = new ArrayList<>();
  private static SelfSignedKeyStore bob = new SelfSignedKeyStore(KEYS);
  private static Path trust = KEYS;

  @BeforeAll
  static void startBoth() {
    SelfSignedKeyStore server = SelfSignedKeyStore.generate(KEYS, "server");
    bob = SelfSignedKeyStore.generate(KEYS, "bob");
    trust = SelfSignedKeyStore.writeTrustStore(KEYS.resolve("trust.p12"), server, bob);
    BOB.addAll(tlsClientOptions(trust));
    BOB.add("-Dzookeeper.ssl.keyStore.location=" + bob.keys());
    BOB.add("-Dzookeeper.ssl.keyStore.password=" + SelfSignedKeyStore.PASSWORD);
    BOB.add("-Dzookeeper.ssl.keyStore.type=PKCS12");
    List<String> lines =
        List.of(
            "ssl.keyStore.location=" + server.keys(),
            "ssl.keyStore.password=" + SelfSignedKeyStore.PASSWORD,
            "ssl.keyStore.type=PKCS12",
            "ssl.trustStore.location=" + trust,
            "ssl.trustStore.password=" + SelfSignedKeyStore.PASSWORD,
            "ssl.trustStore.type=PKCS12",
            "4lw.commands.whitelist=*",
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            "client.portUnification=true",
            "admin.enableServer=true",
            "admin.forceHttps=true",
            "ssl.quorum.keyStore.location=" + server.writePem(),
            "ssl.quorum.trustStore.location=" + server.writePem());
    SERVERS.add(
        ApacheServerLauncher.zooKeeper(
            ApacheRelease.ZOOKEEPER_3_9_6,
            WORKSPACE.directory("apache"),
            APACHE_PORT,
            withPorts(lines, APACHE_TLS_PORT, APACHE_ADMIN_PORT),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
    SERVERS.add(
        CastellanProcessLauncher.zooKeeper(
            WORKSPACE.directory("castellan"),
            PORT,
            withPorts(lines, TLS_PORT, ADMIN_PORT),
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
  }

  private static List<String> withPorts(List<String> lines, int tlsPort, int adminPort) {
    List<String> all = new ArrayList<>(lines);
    all.add("secureClientPort=" + tlsPort);
    all.add("admin.serverPort=" + adminPort);
    return all;
  }

  private static List<String> tlsClientOptions(Path trust) {
    return List.of(
        "-Dzookeeper.client.secure=true",
        "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
        "-Dzookeeper.ssl.trustStore.location=" + trust,
        "-Dzookeeper.ssl.trustStore.password=" + SelfSignedKeyStore.PASSWORD,
        "-Dzookeeper.ssl.trustStore.type=PKCS12");
  }

  @AfterAll
  static void stopBoth() {
    SERVERS.forEach(ServerProcess::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZOOKEEPER_3_5_10", "ZOOKEEPER_3_9_6"})
  void authenticatesClientsByCertificate(ApacheRelease release) {
    try (ApacheCliToolRunner bob = new ApacheCliToolRunner(release).withJvmOptions(BOB)) {
      String apache = transcript(bob, APACHE_TLS_PORT);
      assertTrue(apache.contains("'x509,'CN=bob"), apache);
      CliTranscriptAssertions.assertEqual("> ", apache, transcript(bob, TLS_PORT));
      CliTranscriptAssertions.assertEqual(
          "> ", transcript(bob, APACHE_PORT), transcript(bob, PORT));
    }
  }

  @Test
  void servesFourLetterWordsAndAdminServerOverTls() throws IOException {
    for (String word : List.of("ruok", "isro", "srvr")) {
      String apache = bob.sendOverTls(trust, APACHE_TLS_PORT, word);
      assertEquals(
          withoutCounters(apache), withoutCounters(bob.sendOverTls(trust, TLS_PORT, word)));
      assertEquals(
          withoutCounters(apache), withoutCounters(ReadinessProbe.fourLetterWord(PORT, word)));
    }
    assertTrue(
        bob.sendOverTls(trust, TLS_PORT, "conf").contains("secureClientPort=" + TLS_PORT + "\n"));
    for (int port : List.of(APACHE_PORT, PORT)) {
      // zk_non_mtls_local_conn_count counts the client connections that do not use TLS
      String metrics = ReadinessProbe.fourLetterWord(port, "mntr");
      assertTrue(metrics.matches("(?s).*\nzk_non_mtls_local_conn_count\t[1-9].*"), metrics);
    }
    String request = "GET /commands/ruok HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    for (int port : List.of(APACHE_ADMIN_PORT, ADMIN_PORT)) {
      String response = bob.sendOverTls(trust, port, request);
      assertTrue(response.startsWith("HTTP/1.1 200 OK\r\n"), response);
      assertTrue(
          response.contains("Strict-Transport-Security: max-age=86400; includeSubDomains"),
          response);
      assertTrue(response.replace(" ", "").contains("\"command\":\"ruok\""), response);
    }
  }

  /**
   * Masks the values in four-letter-word output that depend on earlier requests, such as counters
   * and latencies.
   */
  private static String withoutCounters(String response) {
    return response.replaceAll(
        "(?m)^(Zookeeper version|Latency|Received|Sent|Connections|Zxid|Node).*$", "$1");
  }

  private static String transcript(ApacheCliToolRunner client, int port) {
    String root =
        "/" + client.release().id() + (port == PORT || port == APACHE_PORT ? "-both" : "");
    String output =
        ZkCliOutputNormalizer.of(
            client.runInteractive(
                ApacheCliTool.ZK_CLI,
                List.of(
                    // Waits for the session. Apache's server can respond to an early addauth
                    // before it responds to the connect request, which its client cannot parse.
                    "ls /zookeeper",
                    "addauth x509",
                    "create " + root + " x auth::cdrwa",
                    "getAcl " + root,
                    "get " + root,
                    "create " + root + "/alice x x509:CN=alice:cdrwa",
                    "get " + root + "/alice",
                    "create " + root + "/broken x x509:nobody:cdrwa",
                    "quit"),
                "-server",
                "127.0.0.1:" + port));
    // Drop the watch events from the zkCli output, because the final Closed event is printed only
    // sometimes.
    return output.substring(0, output.indexOf("--- events ---"));
  }
}
