package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.SelfSignedKeyStore;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
  private static final Map<Path, SecurePorts> PORTS = new HashMap<>();
  private static final List<String> BOB = new ArrayList<>();
  private static SelfSignedKeyStore bob = new SelfSignedKeyStore(KEYS);
  private static Path trust = KEYS;
  private static ApacheAndCastellanZkServers servers;

  private record SecurePorts(int client, int admin) {}

  @BeforeAll
  static void start() {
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
    servers = new ApacheAndCastellanZkServers(directory -> withPorts(lines, ports(directory)));
  }

  private static SecurePorts ports(Path server) {
    return PORTS.computeIfAbsent(
        server, key -> new SecurePorts(FreePorts.free(), FreePorts.free()));
  }

  private static List<String> withPorts(List<String> lines, SecurePorts ports) {
    List<String> all = new ArrayList<>(lines);
    all.add("secureClientPort=" + ports.client());
    all.add("admin.serverPort=" + ports.admin());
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
  static void stop() {
    servers.close();
    WORKSPACE.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZOOKEEPER_3_5_10", "ZOOKEEPER_3_9_6"})
  void authenticatesClientsByCertificate(ApacheRelease release) throws Exception {
    try (ApacheCliToolRunner bob = new ApacheCliToolRunner(release).withJvmOptions(BOB)) {
      String root = "/" + release.id();
      List<String> lines =
          servers.assertSameOn(
              "tls-client-" + release.version() + "-server",
              server ->
                  (transcript(bob, ports(server.directory()).client(), root)
                          + transcript(bob, server.port(), root + "-both"))
                      .lines()
                      .toList());
      assertTrue(lines.contains("'x509,'CN=bob"), lines::toString);
    }
  }

  @Test
  void servesFourLetterWordsAndAdminServerOverTls() throws Exception {
    Recordings.assertMatch(
        ApacheAndCastellanZkServers.recording("tls-monitoring"),
        "> ",
        () -> monitor(servers.apache()),
        () -> monitor(servers.castellan()));
    int port = ports(servers.castellan().directory()).client();
    assertTrue(bob.sendOverTls(trust, port, "conf").contains("secureClientPort=" + port + "\n"));
  }

  /** Checks a server's monitoring endpoints, and returns its four-letter words' output. */
  private static String monitor(ApacheAndCastellanZkServers.Server server) throws IOException {
    SecurePorts ports = ports(server.directory());
    StringBuilder transcript = new StringBuilder();
    for (String word : List.of("ruok", "isro", "srvr")) {
      String output = withoutCounters(bob.sendOverTls(trust, ports.client(), word));
      assertEquals(output, withoutCounters(ReadinessProbe.fourLetterWord(server.port(), word)));
      transcript.append("> " + word + "\n" + output + "\n");
    }
    // zk_non_mtls_local_conn_count counts the client connections that do not use TLS
    String metrics = ReadinessProbe.fourLetterWord(server.port(), "mntr");
    assertTrue(metrics.matches("(?s).*\nzk_non_mtls_local_conn_count\t[1-9].*"), metrics);
    String request = "GET /commands/ruok HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    String response = bob.sendOverTls(trust, ports.admin(), request);
    assertTrue(response.startsWith("HTTP/1.1 200 OK\r\n"), response);
    assertTrue(
        response.contains("Strict-Transport-Security: max-age=86400; includeSubDomains"), response);
    assertTrue(response.replace(" ", "").contains("\"command\":\"ruok\""), response);
    return transcript.toString();
  }

  /**
   * Masks the values in four-letter-word output that depend on earlier requests, such as counters
   * and latencies.
   */
  private static String withoutCounters(String response) {
    return response.replaceAll(
        "(?m)^(Zookeeper version|Latency|Received|Sent|Connections|Zxid|Node).*$", "$1");
  }

  private static String transcript(ApacheCliToolRunner client, int port, String root) {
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
