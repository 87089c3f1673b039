package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Certified;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.Probe;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Workspace;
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
@ExtendWith(LeakCheck.class)
class TlsTest {
  private static final Workspace WORKSPACE = new Workspace("tls");
  private static final Path KEYS = WORKSPACE.directory("keys");
  private static final int STOCK_PORT = Ports.free();
  private static final int STOCK_TLS_PORT = Ports.free();
  private static final int PORT = Ports.free();
  private static final int TLS_PORT = Ports.free();
  private static final int STOCK_ADMIN_PORT = Ports.free();
  private static final int ADMIN_PORT = Ports.free();
  private static final List<ServerProcess> SERVERS = new ArrayList<>();
  private static final List<String> BOB = new ArrayList<>();
  private static Certified bob = new Certified(KEYS);
  private static Path trust = KEYS;

  @BeforeAll
  static void startBoth() {
    Certified server = Certified.make(KEYS, "server");
    bob = Certified.make(KEYS, "bob");
    trust = Certified.trusting(KEYS.resolve("trust.p12"), server, bob);
    BOB.addAll(client(trust));
    BOB.add("-Dzookeeper.ssl.keyStore.location=" + bob.keys());
    BOB.add("-Dzookeeper.ssl.keyStore.password=" + Certified.PASSWORD);
    BOB.add("-Dzookeeper.ssl.keyStore.type=PKCS12");
    List<String> lines =
        List.of(
            "ssl.keyStore.location=" + server.keys(),
            "ssl.keyStore.password=" + Certified.PASSWORD,
            "ssl.keyStore.type=PKCS12",
            "ssl.trustStore.location=" + trust,
            "ssl.trustStore.password=" + Certified.PASSWORD,
            "ssl.trustStore.type=PKCS12",
            "4lw.commands.whitelist=*",
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            "client.portUnification=true",
            "admin.enableServer=true",
            "admin.forceHttps=true",
            "ssl.quorum.keyStore.location=" + server.pem(),
            "ssl.quorum.trustStore.location=" + server.pem());
    SERVERS.add(
        StockServers.zooKeeper(
            StockRelease.ZOOKEEPER_3_9_6,
            WORKSPACE.directory("stock"),
            STOCK_PORT,
            with(lines, STOCK_TLS_PORT, STOCK_ADMIN_PORT),
            Jvm.LIGHT));
    SERVERS.add(
        CastellanProcess.zooKeeper(
            WORKSPACE.directory("ours"), PORT, with(lines, TLS_PORT, ADMIN_PORT), Jvm.LIGHT));
  }

  private static List<String> with(List<String> lines, int tlsPort, int adminPort) {
    List<String> all = new ArrayList<>(lines);
    all.add("secureClientPort=" + tlsPort);
    all.add("admin.serverPort=" + adminPort);
    return all;
  }

  private static List<String> client(Path trust) {
    return List.of(
        "-Dzookeeper.client.secure=true",
        "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
        "-Dzookeeper.ssl.trustStore.location=" + trust,
        "-Dzookeeper.ssl.trustStore.password=" + Certified.PASSWORD,
        "-Dzookeeper.ssl.trustStore.type=PKCS12");
  }

  @AfterAll
  static void stopBoth() {
    SERVERS.forEach(ServerProcess::close);
    WORKSPACE.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"ZOOKEEPER_3_5_10", "ZOOKEEPER_3_9_6"})
  void authenticatesClientsByCertificate(StockRelease release) {
    try (ToolRunner bob = new ToolRunner(release).with(BOB)) {
      String stock = transcript(bob, STOCK_TLS_PORT);
      assertTrue(stock.contains("'x509,'CN=bob"), stock);
      Transcripts.assertEqual("> ", stock, transcript(bob, TLS_PORT));
      Transcripts.assertEqual("> ", transcript(bob, STOCK_PORT), transcript(bob, PORT));
    }
  }

  @Test
  void servesFourLetterWordsAndAdminServerOverTls() throws IOException {
    for (String word : List.of("ruok", "isro", "srvr")) {
      String stock = bob.ask(trust, STOCK_TLS_PORT, word);
      assertEquals(counted(stock), counted(bob.ask(trust, TLS_PORT, word)));
      assertEquals(counted(stock), counted(Probe.fourLetterWord(PORT, word)));
    }
    assertTrue(bob.ask(trust, TLS_PORT, "conf").contains("secureClientPort=" + TLS_PORT + "\n"));
    for (int port : List.of(STOCK_PORT, PORT)) {
      // counts the clients that have not yet moved to TLS
      String metrics = Probe.fourLetterWord(port, "mntr");
      assertTrue(metrics.matches("(?s).*\nzk_non_mtls_local_conn_count\t[1-9].*"), metrics);
    }
    String call = "GET /commands/ruok HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    for (int port : List.of(STOCK_ADMIN_PORT, ADMIN_PORT)) {
      String answer = bob.ask(trust, port, call);
      assertTrue(answer.startsWith("HTTP/1.1 200 OK\r\n"), answer);
      assertTrue(
          answer.contains("Strict-Transport-Security: max-age=86400; includeSubDomains"), answer);
      assertTrue(answer.replace(" ", "").contains("\"command\":\"ruok\""), answer);
    }
  }

  /** Masks the values that depend on earlier requests. */
  private static String counted(String answer) {
    return answer.replaceAll(
        "(?m)^(Zookeeper version|Latency|Received|Sent|Connections|Zxid|Node).*$", "$1");
  }

  private static String transcript(ToolRunner client, int port) {
    String root = "/" + client.release().id() + (port == PORT || port == STOCK_PORT ? "-both" : "");
    String shown =
        Transcript.of(
            client.converse(
                StockTool.ZK_CLI,
                List.of(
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
    // Drop the events, because the final Closed event is printed only sometimes.
    return shown.substring(0, shown.indexOf("--- events ---"));
  }
}
