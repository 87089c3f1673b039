package io.castellan.server.zk.store;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TxnLogWitnessTest {
  @TempDir Path root;
  private int copies;

  /** The directories at one moment of a server's run number {@code run}. */
  private record Moment(
      Path data, Path log, int run, long zxid, long snapshotZxid, boolean hasWritten) {}

  /**
   * Starts each moment's dataDir with another moment's dataLogDir. Copies from a run that is
   * writing always start, and so does a stopped server that lacks nothing. Any other pair starts
   * only with all that its dataDir's moment had.
   */
  @Test
  void anOpenLogMayHaveReachedTheEndOfItsEpochWhateverTheEpochFileSays() {
    var lost = new TxnLogWitness.LostLog(0x300000005L, Long.MAX_VALUE, 0x100000002L, "", null);

    assertEquals(0x3ffffffffL, lost.bound(1));
    assertEquals(0x4ffffffffL, lost.bound(4));
  }

  @Test
  void refusesOnlyWhatWouldLoseTransactions() throws IOException {
    int refused = 0;
    for (int seed = 0; seed < 6; seed++) {
      Random random = new Random(seed);
      List<Moment> moments = randomHistory(random);
      for (Moment data : moments) {
        Moment log = moments.get(random.nextInt(moments.size()));
        long kept = Math.max(data.snapshotZxid(), log.zxid());
        boolean sameRun = log.hasWritten() && data.run() == log.run();
        boolean fits =
            data.hasWritten() ? sameRun || log.zxid() >= data.zxid() : kept >= data.zxid();
        Path dataDir = copy(data.data());
        Path logDir = copy(log.log());
        List<DirectoryReport.Loss> losses = ZkDirectoryReport.of(dataDir, logDir).losses();
        assertEquals(fits, losses.isEmpty(), "seed " + seed + ": " + data + " with " + log);
        if (!fits) {
          refused++;
          assertThrows(StorageException.class, () -> start(dataDir, logDir));
          losses.get(0).accept().run();
        }
        assertEquals(kept, start(dataDir, logDir));
        assertEquals(kept, start(dataDir, logDir), "a second start");
      }
    }
    assertTrue(refused > 5, refused + " refusals");
  }

  private List<Moment> randomHistory(Random random) throws IOException {
    List<Moment> moments = new ArrayList<>();
    Path data = fresh();
    Path log = fresh();
    long snapshot = 0;
    for (int run = 0; run < 3; run++) {
      ZnodeTree tree = newTree();
      try (ZkDataDirectories server = open(data, log)) {
        server.recover(tree);
        for (int writes = random.nextInt(4); writes > 0; writes--) {
          write(server, tree);
          if (random.nextInt(3) == 0) {
            server.log().roll();
            server.writeSnapshot(contents(tree));
            snapshot = tree.lastZxid();
          }
          moments.add(new Moment(copy(data), copy(log), run, tree.lastZxid(), snapshot, true));
        }
      }
      moments.add(new Moment(copy(data), copy(log), run, tree.lastZxid(), snapshot, false));
    }
    return moments;
  }

  @Test
  void lossOutlastsACrashInTheMiddleOfTheSync() throws IOException {
    Path data = fresh();
    Path log = fresh();
    ZnodeTree leader = runOnce(data, fresh());
    try (ZkDataDirectories member = open(data, log)) {
      member.recover(newTree(), txn -> {});
      QuorumPeerStorage store = member.quorumPeerStore();
      assertEquals(1, requireNonNull(store.witness().loss()).maxZxid());
      store.install(contents(leader));
      write(member, leader);
      assertNotNull(witness(data, log).check(2));
      store.witness().onComplete();
      assertNull(witness(data, log).check(2));
      assertEquals(Long.MAX_VALUE, requireNonNull(witness(data, log).check(0)).maxZxid());
    }
  }

  @Test
  void snapshotReplacesALogThatWasMovedAwayUnderTheServer() throws IOException {
    Path data = fresh();
    Path log = fresh();
    ZnodeTree tree = newTree();
    try (ZkDataDirectories server = open(data, log)) {
      server.recover(tree);
      write(server, tree);
      Files.delete(ZkDataDirLayout.of(data, log).log(1));
      server.log().roll();
      assertNotNull(witness(data, log).check(0));
      server.writeSnapshot(contents(tree));
      assertEquals(1, start(copy(data), copy(log)));
    }
  }

  @Test
  void noDiffSkipsWhatOnlyTheSnapshotHas() throws IOException {
    Path data = fresh();
    Path log = fresh();
    ZnodeTree tree = runOnce(data, log);
    tree.apply(TxnLogFixtures.withoutDigest(2));
    try (ZkDataDirectories server = open(data, log)) {
      server.writeSnapshot(contents(tree));
    }
    runOnce(data, log);
    try (ZkDataDirectories server = open(data, log)) {
      server.recover(newTree());
      assertFalse(server.quorumPeerStore().syncSource(0).canSyncFrom(1));
      assertTrue(server.quorumPeerStore().syncSource(0).canSyncFrom(3));
    }
  }

  @Test
  void migratesTheFileOfEarlierReleasesAlsoAfterARollback() throws IOException {
    Path data = fresh();
    Path log = fresh();
    runOnce(data, log);
    Path old = data.resolve("version-2/castellan.logged-zxid");
    Files.writeString(old, TextChecksum.append("2\n"));
    assertThrows(StorageException.class, () -> start(data, log));

    Files.writeString(old, TextChecksum.append("1\n"));
    Files.delete(old.resolveSibling("castellan.state"));
    assertEquals(1, start(data, log));
    assertFalse(Files.exists(old));
    assertThrows(StorageException.class, () -> start(data, fresh()));
  }

  @Test
  void logWithoutItsSnapshotsIsKeptWhenTheLossIsAccepted() throws IOException {
    Path empty = fresh();
    Path log = fresh();
    runOnce(fresh(), log);
    assertThrows(StorageException.class, () -> start(empty, log));
    ZkDirectoryReport.of(empty, log).losses().get(0).accept().run();
    assertEquals(0, start(empty, log));
    assertTrue(Files.exists(log.resolve("version-2.old/log.1")));
  }

  @Test
  void secondAccidentKeepsTheFilesOfTheFirst() throws IOException {
    Path data = fresh();
    for (String kept : List.of("version-2.old", "version-2.old2")) {
      runOnce(data, data);
      Files.delete(data.resolve("version-2/snapshot.0"));
      String refusal = assertThrows(StorageException.class, () -> start(data, data)).toString();
      assertTrue(refusal.contains("accept-loss " + data + " " + data), refusal);
      assertTrue(ZkDataDirLayout.of(data, data).moveAwayAdvice().endsWith(kept));
      ZkDirectoryReport.of(data, data).losses().get(0).accept().run();
      assertTrue(Files.exists(data.resolve(kept).resolve("log.1")));
    }
  }

  @Test
  void serverThatRunsWithItsLogAcceptsNoLoss() throws IOException {
    Path data = fresh();
    Path log = fresh();
    Path typo = fresh();
    runOnce(data, log);
    try (ZkDataDirectories waiting = open(data, typo)) {
      waiting.recover(newTree(), txn -> {});
    }
    ZnodeTree tree = newTree();
    try (ZkDataDirectories server = open(data, log)) {
      server.recover(tree);
      write(server, tree);
      Runnable accept = ZkDirectoryReport.of(data, typo).losses().get(0).accept();
      assertThrows(StorageException.class, accept::run);
      assertThrows(StorageException.class, () -> start(copy(data), fresh()));
    }
  }

  @Test
  void snapshotOfAServerThatKeepsNoRecordReopensTheLog() throws IOException {
    Path data = fresh();
    Path log = fresh();
    runOnce(data, log);
    Path state = data.resolve("version-2/castellan.state");
    byte[] before = Files.readAllBytes(state);
    runWithSnapshot(data, log);
    runOnce(data, log);
    Files.write(state, before);
    assertThrows(StorageException.class, () -> start(data, fresh()));
    assertEquals(3, start(data, log));
  }

  @Test
  void epochOfAServerThatKeepsNoRecordReopensTheLog() throws IOException {
    Path data = fresh();
    Path log = fresh();
    runOnce(data, log);
    Files.writeString(data.resolve("version-2/currentEpoch"), "7");
    assertEquals(Long.MAX_VALUE, requireNonNull(witness(data, log).check(0)).maxZxid());
    start(data, log);
    assertEquals(1, requireNonNull(witness(data, log).check(0)).maxZxid());
  }

  @Test
  void failedRecordIsMadeUpForAtTheNextCheckOrTheStop() throws IOException {
    for (boolean checks : List.of(false, true)) {
      Path data = fresh();
      Path log = fresh();
      runOnce(data, log);
      ZnodeTree tree = newTree();
      try (ZkDataDirectories server = open(data, log)) {
        server.recover(tree);
        Path obstacle = Files.createDirectory(data.resolve("version-2/castellan.state.tmp"));
        write(server, tree);
        Files.delete(obstacle);
        if (checks) {
          assertEquals(List.of(), server.findMissingFiles());
          assertEquals(Long.MAX_VALUE, requireNonNull(witness(data, log).check(0)).maxZxid());
        }
      }
      assertEquals(2, requireNonNull(witness(data, log).check(0)).maxZxid());
    }
  }

  @Test
  void removingTheNewestSnapshotDoesNotHideAMissingLog() throws IOException {
    Path data = fresh();
    Path log = fresh();
    runWithSnapshot(data, log);
    runWithSnapshot(data, log);
    Files.delete(data.resolve("version-2/snapshot.2"));
    assertThrows(StorageException.class, () -> start(data, fresh()));
    assertEquals(2, start(copy(data), log));

    Files.delete(data.resolve("version-2/snapshot.0"));
    assertEquals(1, start(data, fresh()), "a single snapshot was restored");
  }

  private static void runWithSnapshot(Path data, Path log) {
    ZnodeTree tree = newTree();
    try (ZkDataDirectories server = open(data, log)) {
      server.recover(tree);
      write(server, tree);
      server.writeSnapshot(contents(tree));
    }
  }

  private static TxnLogWitness witness(Path data, Path log) {
    return new TxnLogWitness(ZkDataDirLayout.of(data, log));
  }

  private static ZnodeTree runOnce(Path data, Path log) {
    ZnodeTree tree = newTree();
    try (ZkDataDirectories server = open(data, log)) {
      server.recover(tree);
      write(server, tree);
    }
    return tree;
  }

  private static long start(Path data, Path log) {
    ZnodeTree tree = newTree();
    try (ZkDataDirectories server = open(data, log)) {
      server.recover(tree);
    }
    return tree.lastZxid();
  }

  private static void write(ZkDataDirectories server, ZnodeTree tree) {
    var txn = TxnLogFixtures.withoutDigest(tree.lastZxid() + 1);
    server.log().append(txn);
    server.log().fsync();
    tree.apply(txn);
  }

  private static ZnodeTree newTree() {
    return new ZnodeTree(SampleZkTxns.RULES);
  }

  private static ZkSnapshotContents contents(ZnodeTree tree) {
    return new ZkSnapshotContents(tree.lastZxid(), Map.of(), tree.image());
  }

  private static ZkDataDirectories open(Path data, Path log) {
    Map<String, String> config =
        Map.of(
            "dataDir",
            data.toString(),
            "dataLogDir",
            log.toString(),
            "clientPort",
            "0",
            "preAllocSize",
            "8");
    return ZkDataDirectories.open(
        ZooCfg.of(config, Map.of()).disk(), Clock.SYSTEM, new ZooKeeperMetrics());
  }

  private Path fresh() throws IOException {
    return Files.createDirectory(root.resolve("volume" + copies++));
  }

  private Path copy(Path volume) throws IOException {
    Path copy = fresh();
    try (Stream<Path> files = Files.walk(volume.resolve("version-2"))) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(volume.relativize(file)));
      }
    }
    return copy;
  }
}
