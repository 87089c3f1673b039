package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.Probe;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.Workspace;
import io.castellan.compat.raw.Body;
import io.castellan.compat.raw.Op;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A null string, buffer or vector has the same result in Castellan as in Apache ZooKeeper 3.9.6.
 */
@ExtendWith(LeakCheck.class)
class NullFieldsTest {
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

  private static Twins twins;
  private static Twins.Both<List<String>> writes;

  @BeforeAll
  static void start() {
    twins = new Twins("nulls", directory -> {}, CONFIG, List.of());
    twins.ask(port -> run(port, List.of(List.of(Ops.create(NullCases.NODE, "data")))));
    writes = twins.ask(port -> run(port, NullCases.writes()));
  }

  @AfterAll
  static void stop() {
    twins.close();
  }

  @Test
  void writeRequestsWithNullFieldsMatchApache() {
    assertSameLines(writes.stock(), writes.ours());
    assertTrue(
        writes.ours().stream()
            .anyMatch(line -> line.contains("scheme=auth, id=null") && line.contains("err=0")));
  }

  @Test
  void otherRequestsWithNullFieldsMatchApache() {
    Twins.Both<List<String>> both = twins.ask(port -> run(port, NullCases.others()));
    assertSameLines(both.stock(), both.ours());
  }

  @Test
  void multiReadIgnoresWatchFlags() {
    List<Op> ops =
        List.of(
            Ops.create("/unwatched", "data"),
            Ops.multiRead(Ops.read(4, "/unwatched", true), Ops.read(8, "/unwatched", true)),
            Ops.setData("/unwatched", null, -1),
            Ops.create("/unwatched/child", "data"));
    Twins.Both<List<String>> both = twins.ask(port -> run(port, List.of(ops)));
    assertSameLines(both.stock(), both.ours());
  }

  @Test
  void watchOnNullPathIsListedAsNull() {
    twins.assertAlike(
        port -> {
          try (RawSession session = RawSession.open(port)) {
            session.ask(Ops.addWatch(null, 0));
            return Probe.fourLetterWord(port, "wchp").lines().filter("null"::equals).toList();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  @Test
  void connectRequestWithNullPasswordMatchesApache() {
    twins.assertAlike(
        port -> {
          try (RawSession existing = RawSession.open(port)) {
            return List.of(connect(port, 0), connect(port, existing.id()));
          }
        });
  }

  @Test
  void unusualCredentialsAndAclIdsMatchApache() {
    List<List<Op>> cases = new ArrayList<>();
    for (String scheme : List.of("digest", "ip", "sasl", "x509", "ensemble")) {
      for (String credentials : List.of("blue", ":", "::", ":secret", "user:", "a:b:c")) {
        cases.add(List.of(Ops.auth(scheme, credentials), Ops.whoAmI()));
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
      cases.add(List.of(Ops.create(1, "/id-", null, List.of(id + ":31"), 2)));
    }
    Twins.Both<List<String>> both = twins.ask(port -> run(port, cases));
    assertSameLines(both.stock(), both.ours());
  }

  @Test
  void handlesNullFieldsForwardedByApacheFollower() throws IOException {
    assertForwardedWrites(StockRelease.ZOOKEEPER_3_9_6, null);
  }

  @Test
  void forwardsNullFieldsToApacheLeader() throws IOException {
    assertForwardedWrites(null, StockRelease.ZOOKEEPER_3_9_6);
  }

  @Test
  void loadsApacheSnapshotAndLogWithNullFields() throws IOException {
    try (Workspace workspace = new Workspace("null-files")) {
      Path directory = workspace.directory("server");
      int port = Ports.free();
      List<String> config = new ArrayList<>(CONFIG);
      config.add("snapCount=400");
      List<Op> reads = new ArrayList<>(List.of(Ops.auth("digest", "user:secret")));
      NullCases.writes().stream()
          .flatMap(List::stream)
          .filter(op -> op.type() == 4 || op.type() == 6)
          .forEach(reads::add);
      List<String> expected;
      try (ServerProcess apache =
          StockServers.zooKeeper(
              StockRelease.ZOOKEEPER_3_9_6, directory, port, config, Jvm.LIGHT)) {
        run(port, NullCases.writes());
        expected = run(port, List.of(reads));
        apache.stop();
      }
      try (ServerProcess castellan =
          CastellanProcess.zooKeeper(directory, port, config, Jvm.LIGHT)) {
        assertTrue(
            castellan.output().matches("(?s).*snapshot\\.[1-9a-f][0-9a-f]* zxid=.*"),
            castellan::output);
        assertSameLines(
            withoutHeaderZxids(expected), withoutHeaderZxids(run(port, List.of(reads))));
        assertTrue(Probe.fourLetterWord(port, "mntr").contains("zk_digest_mismatches_count\t0\n"));
      }
    }
  }

  /** Runs the writes through the follower of two servers; a null release is Castellan. */
  private static void assertForwardedWrites(
      @Nullable StockRelease follower, @Nullable StockRelease leader) throws IOException {
    Assumptions.assumeTrue(Matrix.isFull());
    try (Workspace workspace = new Workspace("null-quorum");
        Members members =
            new Members(workspace.directory("ensemble"), 2, 0, CONFIG.toArray(String[]::new))) {
      Map<Integer, @Nullable StockRelease> releases = new HashMap<>();
      releases.put(1, follower);
      releases.put(2, leader);
      members.start(releases);
      members.awaitLeader(2);
      List<String> results = run(members.port(1), NullCases.writes());
      assertSameLines(withoutZxids(writes.stock()), withoutZxids(results));
      assertTrue(Digests.agree(members.ports()));
    }
  }

  /** Runs each case in a session of its own, and returns a line for each request. */
  private static List<String> run(int port, List<List<Op>> cases) {
    List<String> lines = new ArrayList<>();
    for (List<Op> ops : cases) {
      try (RawSession session = RawSession.open(port)) {
        boolean closed = false;
        for (int i = 0; i < ops.size() && !closed; i++) {
          RawSession.Conversation result = session.ask(ops.get(i));
          lines.add(ops.get(i) + " => " + result.lines());
          closed = result.closed();
        }
        if (!closed) {
          session.ask(Ops.closeSession());
        }
      }
    }
    return lines;
  }

  private static String connect(int port, long sessionId) {
    byte[] request =
        new Body()
            .number(0)
            .longNumber(0)
            .number(30_000)
            .longNumber(sessionId)
            .buffer(null)
            .flag(false)
            .bytes();
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(new Body().buffer(request).bytes());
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

  private static void assertSameLines(List<String> apache, List<String> castellan) {
    for (int i = 0; i < Math.min(apache.size(), castellan.size()); i++) {
      assertEquals(apache.get(i), castellan.get(i), "request " + i);
    }
    assertEquals(apache.size(), castellan.size());
  }
}
