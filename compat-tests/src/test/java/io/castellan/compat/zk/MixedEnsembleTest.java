package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.history.ZkConsistencyWorkload;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.compat.raw.ReconnectingZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs Castellan and Apache ZooKeeper servers in one ensemble under load, and kills a follower, an
 * observer and the leader in turn. No acknowledged write may be lost, no session may read older
 * state than it has already seen, and all servers must end up with the same znodes.
 */
@ExtendWith(ProcessLeakCheck.class)
class MixedEnsembleTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int CLIENTS = 6;
  private static final int PAUSE_MICROS = 500;
  private static final int MARSHALLING_ERROR = -5;

  /**
   * The maximum number of times that the test tries to make a leader send a TRUNC. A try can fail,
   * for example if an old session expires at the same time.
   */
  private static final int MAX_ROUNDS = 6;

  /**
   * The number of writes to perform while a learner is down. It exceeds the capacity of the
   * leader's in-memory committed log, so the leader must sync the learner from disk.
   */
  private static final int BEYOND_COMMITTED_LOG = 800;

  static Stream<ApacheRelease> releases() {
    return CompatibilityMatrix.isFull()
        ? ApacheRelease.zookeeper().stream()
        : Stream.of(ApacheRelease.ZOOKEEPER_3_6_3);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void mixedEnsembleLosesNoWriteWhenFollowerObserverOrLeaderIsKilled(
      ApacheRelease release, @TempDir Path directory) throws Exception {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory, 3, 1, "preAllocSize=1024")) {
      ensemble.start(1, null, 2, release);
      ensemble.awaitLeader(2); // the Apache ZooKeeper server becomes the leader
      ensemble.startCastellan(3, 4);
      ensemble.awaitLeader(2);
      try (ZkConsistencyWorkload load =
          new ZkConsistencyWorkload(ensemble.ports(), CLIENTS, PAUSE_MICROS)) {
        load.awaitProgress(50);
        restart(ensemble, load, 1, null, 50); // restart a Castellan follower
        // restart the Castellan observer
        restart(ensemble, load, 4, null, BEYOND_COMMITTED_LOG);
        ensemble.kill(2);
        // of the two remaining Castellan voters, the one with the higher last zxid becomes the
        // leader
        int leader = ensemble.awaitLeader();
        load.awaitProgress(50);
        ensemble.start(2, release);
        ensemble.awaitLeader(leader);
        // restart the Apache ZooKeeper server, which is now a follower
        restart(ensemble, load, 2, release, BEYOND_COMMITTED_LOG);
        assertMalformedRequestsFailOnlyTheirClient(ensemble.port(2));
        long diffs = ensemble.metric(leader, "zk_diff_count");
        long snapshots = ensemble.metric(leader, "zk_snap_count");
        ensemble.kill(4);
        load.awaitProgress(50);
        ensemble.deleteData(4);
        // replace the observer with an Apache ZooKeeper server that has no data
        ensemble.start(4, release);
        ensemble.awaitLeader(leader);
        assertTrue(diffs >= 2, diffs + " DIFF syncs, too few");
        assertTrue(ensemble.metric(leader, "zk_snap_count") > snapshots);
        // The new observer has a digest only for writes after its snapshot.
        load.awaitProgress(DataTreeDigestComparer.INTERVAL + CLIENTS);
        load.stop();
        load.check();
        assertEquals(0, load.expirations());
      }
      assertSameTrees(ensemble, release);
      if (release.isAtLeast(3, 6)) {
        Await.until(
            "a digest at a zxid common to all servers",
            TIMEOUT,
            () -> DataTreeDigestComparer.agree(ensemble.ports()));
      }
      assertTruncWorksInBothDirections(ensemble, release);
      assertSameTrees(ensemble, release);
      for (int id : List.of(1, 3)) {
        assertFalse(
            hasLogLine(ensemble, id, "Digest mismatch with the leader"),
            "Castellan's digests must match Apache ZooKeeper's");
      }
    }
  }

  private static void restart(
      ZkEnsemble ensemble,
      ZkConsistencyWorkload load,
      int id,
      @Nullable ApacheRelease release,
      int missed) {
    ensemble.kill(id);
    load.awaitProgress(missed);
    ensemble.start(id, release);
    load.awaitProgress(20);
  }

  /**
   * Checks that a malformed request fails without the leader disconnecting the follower that
   * forwarded it. An Apache follower forwards requests without parsing them. If the leader dropped
   * the follower because of one malformed request, all of the follower's clients would be
   * disconnected.
   */
  private static void assertMalformedRequestsFailOnlyTheirClient(int port) {
    try (RawZkSession session = RawZkSession.open(port)) {
      for (RawZkRequest malformed :
          List.of(
              RawZkRequestFactory.multi(
                  RawZkRequestFactory.setAcl("/", RawZkRequestFactory.OPEN, -1)),
              RawZkRequestFactory.create(1, null, null, RawZkRequestFactory.OPEN, 0))) {
        RawZkSession.ExchangeResult result = session.exchange(malformed);
        assertFalse(result.closed(), malformed.label());
        assertEquals(MARSHALLING_ERROR, result.responses().get(0).error(), malformed.label());
      }
    }
  }

  /**
   * Checks TRUNC synchronization between Castellan and Apache ZooKeeper. Each round isolates the
   * leader, makes it log a write that is never committed, and kills it. When the old leader
   * rejoins, the new leader sends it a TRUNC. The rounds repeat until each implementation has sent
   * a TRUNC to the other.
   */
  private static void assertTruncWorksInBothDirections(ZkEnsemble ensemble, ApacheRelease release)
      throws IOException {
    boolean castellanTruncated = false;
    boolean apacheTruncated = false;
    for (int round = 0; !castellanTruncated || !apacheTruncated; round++) {
      int leader = ensemble.awaitLeader();
      logUncommittedWrite(ensemble, leader, "/in-vain-" + round);
      int next = ensemble.awaitLeader();
      ensemble.start(leader, leader == 2 ? release : null);
      ensemble.awaitLeader(next);
      assertFalse(ensemble.tree(leader).contains("in-vain"));
      castellanTruncated |=
          next == 2 && hasLogLine(ensemble, leader, "Truncating the transaction log on TRUNC");
      apacheTruncated |= leader == 2 && hasLogLine(ensemble, next, "Sending TRUNC to ");
      assertTrue(
          round < MAX_ROUNDS,
          "TRUNC received by Castellan: " + castellanTruncated + ", by Apache: " + apacheTruncated);
    }
  }

  private static boolean hasLogLine(ZkEnsemble ensemble, int id, String text) {
    return ensemble.server(id).output().contains(text);
  }

  private static void logUncommittedWrite(ZkEnsemble ensemble, int leader, String path)
      throws IOException {
    try (ReconnectingZkSession session = new ReconnectingZkSession((int) TIMEOUT.toMillis())) {
      session.connect(ensemble.port(leader));
      ensemble.quorumProxy(leader).dropAllTraffic();
      CompletableFuture<Boolean> responded =
          CompletableFuture.supplyAsync(
              () -> getsResponse(session, RawZkRequestFactory.create(path, "")));
      Await.until(path + " to be logged", TIMEOUT, () -> ensemble.hasLogged(leader, path));
      ensemble.kill(leader);
      assertFalse(responded.join());
    }
    ensemble.quorumProxy(leader).restore();
  }

  private static boolean getsResponse(ReconnectingZkSession session, RawZkRequest op) {
    try {
      session.call(op);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Compares the client-visible contents of all servers. */
  private static void assertSameTrees(ZkEnsemble ensemble, ApacheRelease release) throws Exception {
    Map<Integer, String> dumps = new TreeMap<>();
    for (int id = 1; id <= 4; id++) {
      int port = ensemble.port(id);
      // this read first syncs the server with the leader, so that the dump below is up to date
      ensemble.tree(id);
      dumps.put(id, withoutConfigZnode(ZnodeSubtreeReader.dump(port, "/"), release));
    }
    dumps.forEach((id, dump) -> assertEquals(dumps.get(1), dump, "server " + id));
  }

  /**
   * Removes {@code /zookeeper/config} from a tree dump, because each server creates it at a
   * different time. ZooKeeper 3.4 has no such znode, so with 3.4 its parent {@code /zookeeper} is
   * removed too.
   */
  private static String withoutConfigZnode(String dump, ApacheRelease release) {
    return dump.lines()
        .filter(line -> !line.startsWith("/zookeeper/config "))
        .filter(line -> release.isAtLeast(3, 5) || !line.startsWith("/zookeeper "))
        .collect(Collectors.joining("\n"));
  }
}
