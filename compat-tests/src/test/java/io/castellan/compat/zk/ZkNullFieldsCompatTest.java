package io.castellan.compat.zk;

import static io.castellan.compat.zk.ApacheAndCastellanZkServers.assertSameLines;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.raw.JuteRequestBytesBuilder;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that a null string, buffer or vector has the same result in Castellan as in Apache
 * ZooKeeper 3.9.6.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkNullFieldsCompatTest {
  private static final String PROVIDERS = "org.apache.zookeeper.server.auth.";
  private static final List<String> CONFIG =
      List.of(
          "forceSync=no",
          "4lw.commands.whitelist=*",
          "extendedTypesEnabled=true",
          "ensembleAuthName=blue",
          "authProvider.1=" + PROVIDERS + "SASLAuthenticationProvider",
          "authProvider.2=" + PROVIDERS + "EnsembleAuthenticationProvider",
          "authProvider.x509=" + PROVIDERS + "X509AuthenticationProvider");

  private static ApacheAndCastellanZkServers servers;
  private static List<String> writes;

  @BeforeAll
  static void start() throws Exception {
    servers = new ApacheAndCastellanZkServers(directory -> CONFIG);
    writes =
        servers.assertSameResults(
            "nulls-writes",
            port -> {
              run(
                  port,
                  List.of(
                      List.of(RawZkRequestFactory.create(ZkNullRequestFieldCases.NODE, "data"))));
              return run(port, ZkNullRequestFieldCases.writes());
            });
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /** The order is fixed, because each scenario continues the zxids of those before it. */
  @TestFactory
  Stream<DynamicTest> responsesMatchApache() {
    return Stream.of(
        dynamicTest("other requests", this::responsesToNonWriteRequestsWithNullFieldsMatchApache),
        dynamicTest("multi read", this::multiReadIgnoresWatchFlags),
        dynamicTest("wchp", this::wchpCommandPrintsNullForWatchAddedWithNullPath),
        dynamicTest("password", this::connectRequestWithNullPasswordMatchesApache),
        dynamicTest("unusual ids", this::responsesToUnusualAuthCredentialsAndAclIdsMatchApache));
  }

  @Test
  void acceptsAuthAclWithNullId() {
    assertTrue(
        writes.stream()
            .anyMatch(line -> line.contains("scheme=auth, id=null") && line.contains("err=0")));
  }

  private void responsesToNonWriteRequestsWithNullFieldsMatchApache() throws Exception {
    servers.assertSameResults(
        "nulls-other-requests", port -> run(port, ZkNullRequestFieldCases.others()));
  }

  private void multiReadIgnoresWatchFlags() throws Exception {
    List<RawZkRequest> ops =
        List.of(
            RawZkRequestFactory.create("/unwatched", "data"),
            RawZkRequestFactory.multiRead(
                RawZkRequestFactory.read(4, "/unwatched", true),
                RawZkRequestFactory.read(8, "/unwatched", true)),
            RawZkRequestFactory.setData("/unwatched", null, -1),
            RawZkRequestFactory.create("/unwatched/child", "data"));
    servers.assertSameResults("nulls-multi-read", port -> run(port, List.of(ops)));
  }

  private void wchpCommandPrintsNullForWatchAddedWithNullPath() throws Exception {
    servers.assertSameResults(
        "nulls-wchp",
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            session.exchange(RawZkRequestFactory.addWatch(null, 0));
            return ReadinessProbe.fourLetterWord(port, "wchp")
                .lines()
                .filter("null"::equals)
                .toList();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private void connectRequestWithNullPasswordMatchesApache() throws Exception {
    servers.assertSameResults(
        "nulls-password",
        port -> {
          try (RawZkSession existing = RawZkSession.open(port)) {
            return List.of(connect(port, 0), connect(port, existing.id()));
          }
        });
  }

  private void responsesToUnusualAuthCredentialsAndAclIdsMatchApache() throws Exception {
    List<List<RawZkRequest>> cases = new ArrayList<>();
    for (String scheme : List.of("digest", "ip", "sasl", "x509", "ensemble")) {
      for (String credentials : List.of("blue", ":", "::", ":secret", "user:", "a:b:c")) {
        cases.add(
            List.of(RawZkRequestFactory.auth(scheme, credentials), RawZkRequestFactory.whoAmI()));
      }
    }
    for (String id :
        List.of(
            "digest:a:b:",
            "digest::b",
            "digest:a::",
            "digest:a::b",
            "digest::",
            "sasl:@",
            "sasl:a/b/c",
            "ip:1.2.3",
            "ip:01.2.3.4",
            "ip:::1")) {
      cases.add(List.of(RawZkRequestFactory.create(1, "/id-", null, List.of(id + ":31"), 2)));
    }
    servers.assertSameResults("nulls-unusual-ids", port -> run(port, cases));
  }

  @Test
  @FullMatrix
  void castellanLeaderProcessesWritesWithNullFieldsFromApacheFollower() throws IOException {
    assertForwardedWrites(ApacheRelease.ZOOKEEPER_3_9_6, null);
  }

  @Test
  @FullMatrix
  void forwardsNullFieldsToApacheLeader() throws IOException {
    assertForwardedWrites(null, ApacheRelease.ZOOKEEPER_3_9_6);
  }

  @Test
  void loadsApacheSnapshotAndLogWithNullFields() throws IOException {
    try (TempServerDirectories workspace = new TempServerDirectories("null-files")) {
      Path directory = workspace.directory("server");
      int port = FreePorts.free();
      List<String> config = new ArrayList<>(CONFIG);
      config.add("snapCount=400");
      List<RawZkRequest> reads =
          new ArrayList<>(List.of(RawZkRequestFactory.auth("digest", "user:secret")));
      ZkNullRequestFieldCases.writes().stream()
          .flatMap(List::stream)
          .filter(op -> op.type() == 4 || op.type() == 6)
          .forEach(reads::add);
      List<String> expected;
      try (TestServer apache =
          ApacheServerLauncher.zooKeeper(
              ApacheRelease.ZOOKEEPER_3_9_6,
              directory,
              port,
              config,
              JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
        run(port, ZkNullRequestFieldCases.writes());
        expected = run(port, List.of(reads));
        apache.stop();
      }
      try (TestServer castellan =
          CastellanLauncher.zooKeeper(
              directory, port, config, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
        assertTrue(
            castellan.output().matches("(?s).*snapshot\\.[1-9a-f][0-9a-f]* zxid=.*"),
            castellan::output);
        assertSameLines(
            withoutHeaderZxids(expected), withoutHeaderZxids(run(port, List.of(reads))), "reads");
        assertTrue(
            ReadinessProbe.fourLetterWord(port, "mntr").contains("zk_digest_mismatches_count\t0\n"),
            castellan::output);
      }
    }
  }

  /**
   * Sends write requests with null fields to the follower of a two-server ensemble, and compares
   * the results with those of a standalone Apache server. If {@code follower} or {@code leader} is
   * null, that server runs Castellan.
   */
  private static void assertForwardedWrites(
      @Nullable ApacheRelease follower, @Nullable ApacheRelease leader) throws IOException {
    try (TempServerDirectories workspace = new TempServerDirectories("null-quorum");
        ZkEnsemble ensemble =
            new ZkEnsemble(workspace.directory("ensemble"), 2, 0, CONFIG.toArray(String[]::new))) {
      ensemble.start(1, follower, 2, leader);
      ensemble.awaitLeader(2);
      List<String> results = run(ensemble.port(1), ZkNullRequestFieldCases.writes());
      assertSameLines(withoutZxids(writes), withoutZxids(results), "writes");
      assertTrue(DataTreeDigestComparer.agree(ensemble.ports()));
    }
  }

  /**
   * Runs each test case in a separate session, and returns one line per request that shows the
   * request and the server's response.
   */
  private static List<String> run(int port, List<List<RawZkRequest>> cases) {
    List<String> lines = new ArrayList<>();
    for (List<RawZkRequest> ops : cases) {
      try (RawZkSession session = RawZkSession.open(port)) {
        boolean closed = false;
        for (int i = 0; i < ops.size() && !closed; i++) {
          RawZkSession.ExchangeResult result = session.exchange(ops.get(i));
          lines.add(ops.get(i) + " => " + result.lines());
          closed = result.closed();
        }
        if (!closed) {
          session.exchange(RawZkRequestFactory.closeSession());
        }
      }
    }
    return lines;
  }

  private static String connect(int port, long sessionId) {
    byte[] request =
        new JuteRequestBytesBuilder()
            .writeInt(0)
            .writeLong(0)
            .writeInt(30_000)
            .writeLong(sessionId)
            .writeBuffer(null)
            .writeBoolean(false)
            .bytes();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(new JuteRequestBytesBuilder().writeBuffer(request).bytes());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
      return "bytes="
          + response.remaining()
          + " timeout="
          + response.getInt(4)
          + " session="
          + (response.getLong(8) != 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> withoutHeaderZxids(List<String> lines) {
    return lines.stream().map(line -> line.replaceAll("zxid=\\d+", "zxid")).toList();
  }

  private static List<String> withoutZxids(List<String> lines) {
    return withoutHeaderZxids(lines).stream()
        .map(line -> line.replaceAll("c=\\d+ m=\\d+ p=\\d+", ""))
        .toList();
  }
}
