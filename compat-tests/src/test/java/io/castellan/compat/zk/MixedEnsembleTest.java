package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ListZnodes;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.history.Workload;
import io.castellan.compat.raw.Op;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
import io.castellan.compat.raw.RovingSession;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs Castellan and Apache ZooKeeper in one ensemble under load while each role is killed in turn.
 * No acknowledged write may be lost, no session may see its state go backwards, and all trees must
 * end up equal.
 */
@ExtendWith(LeakCheck.class)
class MixedEnsembleTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final int CLIENTS = 6;
  private static final int PAUSE_MICROS = 500;
  private static final int MARSHALLING_ERROR = -5;

  /** A round may not produce a TRUNC, for example if an old session expires in between. */
  private static final int MOST_ROUNDS = 6;

  /**
   * More writes than the committed log holds, so that the leader syncs from its transaction log.
   */
  private static final int MORE_THAN_REMEMBERED = 800;

  private static final ToolRunner CLIENT = ToolRunner.withOwnClients(StockRelease.ZOOKEEPER_3_6_3);

  @AfterAll
  static void endClient() {
    CLIENT.close();
  }

  static Stream<StockRelease> releases() {
    return Matrix.isFull()
        ? StockRelease.zookeeper().stream()
        : Stream.of(StockRelease.ZOOKEEPER_3_6_3);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void mixedEnsembleLosesNoWriteWhileEachRoleIsKilled(StockRelease release, @TempDir Path directory)
      throws IOException {
    try (Members members = new Members(directory, 3, 1, "preAllocSize=1024")) {
      members.start(of(1, null, 2, release));
      members.awaitLeader(2); // Apache ZooKeeper leads
      members.start(of(3, null, 4, null));
      members.awaitLeader(2);
      try (Workload load = new Workload(members.ports(), CLIENTS, PAUSE_MICROS)) {
        load.awaitProgress(50);
        restart(members, load, 1, null, 50); // Castellan follows
        restart(members, load, 4, null, MORE_THAN_REMEMBERED); // Castellan observes
        members.kill(2);
        int leader = members.awaitLeader(); // the Castellan server with the longer log
        load.awaitProgress(50);
        members.start(2, release);
        members.awaitLeader(leader);
        // Apache ZooKeeper follows
        restart(members, load, 2, release, MORE_THAN_REMEMBERED);
        nonsenseIsItsClientsFault(members.port(2));
        long diffs = members.metric(leader, "zk_diff_count");
        long snapshots = members.metric(leader, "zk_snap_count");
        members.kill(4);
        load.awaitProgress(50);
        members.forget(4);
        members.start(4, release); // Apache ZooKeeper observes, starting with no data
        members.awaitLeader(leader);
        assertTrue(diffs >= 2, diffs + " DIFF syncs, too few");
        assertTrue(members.metric(leader, "zk_snap_count") > snapshots);
        load.awaitProgress(50);
        load.end();
        load.check();
        assertEquals(0, load.expirations());
      }
      allHaveTheSameTree(members, release);
      if (release.isAtLeast(3, 6)) {
        Waiting.until(
            "a digest at a zxid common to all servers",
            LIMIT,
            () -> Digests.agree(members.ports()));
      }
      oneTakesBackWhatTheOthersDoNotHave(members, release);
      allHaveTheSameTree(members, release);
      for (int id : List.of(1, 3)) {
        assertFalse(
            has(members, id, "Digest mismatch with the leader"),
            "Castellan's digests must match Apache ZooKeeper's");
      }
    }
  }

  private static void restart(
      Members members, Workload load, int id, @Nullable StockRelease release, int missed) {
    members.kill(id);
    load.awaitProgress(missed);
    members.start(id, release);
    load.awaitProgress(20);
  }

  /**
   * An Apache follower forwards requests without parsing them. If the leader dropped it for a
   * malformed one, all its clients would be disconnected.
   */
  private static void nonsenseIsItsClientsFault(int port) {
    try (RawSession session = RawSession.open(port)) {
      for (Op nonsense :
          List.of(
              Ops.multi(Ops.setAcl("/", Ops.OPEN, -1)), Ops.create(1, null, null, Ops.OPEN, 0))) {
        RawSession.Conversation said = session.ask(nonsense);
        assertFalse(said.closed(), nonsense.label());
        assertEquals(MARSHALLING_ERROR, said.answers().get(0).error(), nonsense.label());
      }
    }
  }

  /**
   * Has an isolated leader log a write and die, so that it gets a TRUNC when it rejoins. Repeats
   * until each implementation has truncated the other.
   */
  private static void oneTakesBackWhatTheOthersDoNotHave(Members members, StockRelease release)
      throws IOException {
    boolean oursWasTold = false;
    boolean stockWasTold = false;
    for (int round = 0; !oursWasTold || !stockWasTold; round++) {
      int leader = members.awaitLeader();
      logInVain(members, leader, "/in-vain-" + round);
      int next = members.awaitLeader();
      members.start(leader, leader == 2 ? release : null);
      members.awaitLeader(next);
      assertFalse(members.tree(leader).contains("in-vain"));
      oursWasTold |= next == 2 && has(members, leader, "Truncating the transaction log on TRUNC");
      stockWasTold |= leader == 2 && has(members, next, "Sending TRUNC to ");
      assertTrue(
          round < MOST_ROUNDS,
          "TRUNC received by Castellan: " + oursWasTold + ", by Apache: " + stockWasTold);
    }
  }

  private static boolean has(Members members, int id, String said) {
    return members.server(id).output().contains(said);
  }

  private static void logInVain(Members members, int leader, String path) throws IOException {
    try (RovingSession session = new RovingSession((int) LIMIT.toMillis())) {
      session.connect(members.port(leader));
      members.wire(leader).cut();
      CompletableFuture<Boolean> answered =
          CompletableFuture.supplyAsync(() -> isAnswered(session, Ops.create(path, "")));
      Waiting.until(path + " to be logged", LIMIT, () -> members.hasLogged(leader, path));
      members.kill(leader);
      assertFalse(answered.join());
    }
    members.wire(leader).mend();
  }

  private static boolean isAnswered(RovingSession session, Op op) {
    try {
      session.call(op);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static Map<Integer, @Nullable StockRelease> of(int id, @Nullable StockRelease release) {
    Map<Integer, @Nullable StockRelease> servers = new HashMap<>();
    servers.put(id, release);
    return servers;
  }

  private static Map<Integer, @Nullable StockRelease> of(
      int id, @Nullable StockRelease release, int other, @Nullable StockRelease otherRelease) {
    Map<Integer, @Nullable StockRelease> servers = of(id, release);
    servers.put(other, otherRelease);
    return servers;
  }

  /** Compares the client-visible contents of all servers. */
  private static void allHaveTheSameTree(Members members, StockRelease release) {
    Map<Integer, String> dumps = new TreeMap<>();
    for (int id = 1; id <= 4; id++) {
      int port = members.port(id);
      members.tree(id); // syncs the server with the leader
      ToolRun run =
          CLIENT.run(
              ListZnodes.class.getName(), List.of("127.0.0.1:" + port, "/"), List.of(), false);
      assertEquals(0, run.exitCode(), run::err);
      dumps.put(id, common(run.out(), release));
    }
    dumps.forEach((id, dump) -> assertEquals(dumps.get(1), dump, "server " + id));
  }

  /**
   * Removes the config znode, which each server creates at its own time. For 3.4, which lacks it,
   * also removes its parent.
   */
  private static String common(String dump, StockRelease release) {
    return dump.lines()
        .filter(line -> !line.startsWith("/zookeeper/config "))
        .filter(line -> release.isAtLeast(3, 5) || !line.startsWith("/zookeeper "))
        .collect(Collectors.joining("\n"));
  }
}
