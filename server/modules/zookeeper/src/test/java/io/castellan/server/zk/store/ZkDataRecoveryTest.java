package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ZkDataRecoveryTest {
  @TempDir Path directory;
  private ZkDataDirLayout layout;

  @BeforeEach
  void makeLayout() {
    layout = ZkDataDirLayout.open(directory, directory);
  }

  @Test
  void startsEmptyInEmptyDirectory() {
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkDataRecovery.Result recovered = recover(sink);
    assertEquals(0, recovered.lastZxid());
    assertNull(recovered.snapshot());
    assertEquals(0, recovered.replayedCount());
    assertFalse(sink.complete);
  }

  @Test
  void replaysTransactionsAfterNewestSnapshot() {
    snapshot(0);
    snapshot(3);
    TxnLogFixtures.write(layout, 1, 2);
    TxnLogFixtures.write(layout, 3, 5);
    TxnLogFixtures.write(layout, 6, 7);
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkDataRecovery.Result recovered = recover(sink);
    assertEquals(List.of(4L, 5L, 6L, 7L), sink.zxids());
    assertEquals(7, recovered.lastZxid());
    assertEquals(layout.snapshot(3, ZkSnapshotCompression.NONE), recovered.snapshot());
  }

  @Test
  void fallsBackToOlderSnapshotWhenNewestIsCorrupt() throws IOException {
    snapshot(0);
    Path newest = snapshot(3);
    TxnLogFixtures.write(layout, 1, 5);
    byte[] original = Files.readAllBytes(newest);
    for (int at = 0; at < original.length; at++) {
      byte[] flipped = original.clone();
      flipped[at] ^= 1;
      Files.write(newest, flipped);
      RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
      ZkDataRecovery.Result recovered = recover(sink);
      assertEquals(5, recovered.lastZxid());
      assertEquals(
          layout.snapshot(0, ZkSnapshotCompression.NONE), recovered.snapshot(), "byte " + at);
      assertEquals(List.of(1L, 2L, 3L, 4L, 5L), sink.zxids());
    }
    for (int size = 0; size < original.length; size++) {
      Files.write(newest, Arrays.copyOf(original, size));
      Path used = recover(new RecordingSnapshotAndTxnVisitor()).snapshot();
      // A snapshot truncated exactly after its first or second checksum is still valid. It lacks
      // only the optional digest or last zxid, like a snapshot from an older release.
      boolean olderForm =
          size == original.length - ZkSnapshotFormat.ZXID_TAIL_BYTES
              || size
                  == original.length
                      - ZkSnapshotFormat.ZXID_TAIL_BYTES
                      - ZkSnapshotFormat.DIGEST_TAIL_BYTES;
      assertEquals(
          olderForm ? newest : layout.snapshot(0, ZkSnapshotCompression.NONE),
          used,
          "size " + size);
    }
  }

  /**
   * Some bit flips are harmless, because a compressed stream's header holds unused timestamps and
   * flags.
   */
  @ParameterizedTest
  @EnumSource(
      value = ZkSnapshotCompression.class,
      names = {"GZ", "SNAPPY"})
  void corruptCompressedSnapshotNeverYieldsWrongData(ZkSnapshotCompression compression)
      throws IOException {
    snapshot(0);
    RecordingSnapshotAndTxnVisitor tree = TxnLogFixtures.rootOnlyTree(3);
    tree.sessions.put(5L, 30_000);
    Path newest =
        ZkSnapshotFileWriter.write(layout, tree, new ZkSnapshotConfig(true, true, compression));
    TxnLogFixtures.write(layout, 1, 5);
    byte[] original = Files.readAllBytes(newest);
    int usable = 0;
    for (int at = 0; at < original.length; at++) {
      byte[] flipped = original.clone();
      flipped[at] ^= 1;
      usable += recoversFrom(newest, flipped) ? 1 : 0;
      recoversFrom(newest, Arrays.copyOf(original, at));
    }
    assertTrue(usable < original.length / 4, usable + " of " + original.length);
    assertTrue(recoversFrom(newest, original));
  }

  private boolean recoversFrom(Path newest, byte[] content) throws IOException {
    Files.write(newest, content);
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    ZkDataRecovery.Result recovered = recover(sink);
    assertEquals(5, recovered.lastZxid());
    boolean used = newest.equals(recovered.snapshot());
    assertEquals(used ? List.of(4L, 5L) : List.of(1L, 2L, 3L, 4L, 5L), sink.zxids());
    assertEquals(used ? Map.of(5L, 30_000) : Map.of(), sink.sessions());
    return used;
  }

  @Test
  void failsWhenNoSnapshotIsValid() throws IOException {
    Files.writeString(layout.snapshot(0, ZkSnapshotCompression.NONE), "this is not a snapshot");
    String problem = recoveryError();
    assertTrue(
        problem.endsWith(
            "no valid snapshot among the 1 tried. Restore one from a backup or, to resync while the other servers have a leader, "
                + layout.moveAwayAdvice()),
        problem);
  }

  @Test
  void rejectsLogWithoutSnapshotUnlessTrustEmptyIsSet() {
    TxnLogFixtures.write(layout, 1, 2);
    String problem = recoveryError();
    assertTrue(problem.contains("snapshot.trust.empty"), problem);
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    new ZkDataRecovery(
            layout, new ZkRecoveryConfig(TxnLogFixtures.MAX_LENGTH_BYTES, true), System::nanoTime)
        .recover(sink);
    assertEquals(List.of(1L, 2L), sink.zxids());
  }

  @Test
  void truncatesPartiallyWrittenLastLogEntryOfAnyLength() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    List<Long> positions = TxnLogFixtures.positions(file);
    for (int size = 0; size <= original.length; size++) {
      Files.write(file, Arrays.copyOf(original, size));
      int truncatedSize = size;
      long kept = positions.stream().skip(1).filter(end -> end <= truncatedSize).count();
      RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
      assertEquals(kept, recover(sink).lastZxid(), "size " + size);
      assertEquals(LongStream.rangeClosed(1, kept).boxed().toList(), sink.zxids());
      if (kept == 0) {
        assertFalse(Files.exists(file), "size " + size);
      } else {
        assertEquals(positions.get((int) kept), Files.size(file), "size " + size);
      }
      assertEquals(kept, recover(new RecordingSnapshotAndTxnVisitor()).lastZxid(), "size " + size);
    }
  }

  @Test
  void truncatesTornTailInPreallocatedSpace() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    long lastAt = TxnLogFixtures.positions(file).get(2);
    for (int size = (int) lastAt; size < original.length; size++) {
      Files.write(file, Arrays.copyOf(Arrays.copyOf(original, size), original.length + 5000));
      assertEquals(2, recover(new RecordingSnapshotAndTxnVisitor()).lastZxid(), "size " + size);
    }
  }

  @Test
  void failsOnAnyFlippedBitBeforeLastEntry() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    List<Long> positions = TxnLogFixtures.positions(file);
    for (int bit = 0; bit < positions.get(2) * 8; bit++) {
      boolean dbid = bit >= 64 && bit < 128;
      if (dbid) {
        continue;
      }
      byte[] flipped = original.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      Files.write(file, flipped);
      String problem = recoveryError();
      long at = bit < 128 ? 0 : bit / 8 < positions.get(1) ? positions.get(0) : positions.get(1);
      assertTrue(problem.startsWith(file + " at position " + at + ": "), problem);
    }
  }

  @Test
  void failsOnBadChecksumInLastEntry() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    long lastAt = TxnLogFixtures.positions(file).get(2);
    original[(int) lastAt + 40] ^= 4;
    Files.write(file, original);
    String problem = recoveryError();
    assertTrue(problem.startsWith(file + " at position " + lastAt + ": CRC check failed"));
    assertTrue(problem.contains("before the damage is 0x2; zkTxnLogToolkit.sh -c"), problem);
  }

  @Test
  void advisesMovingLogAwayIfFirstEntryIsDamaged() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    TxnLogFixtures.write(layout, 4, 5);
    Path file = layout.log(4);
    byte[] damaged = Files.readAllBytes(file);
    damaged[TxnLogFormat.HEADER_BYTES + 40] ^= 4;
    Files.write(file, damaged);
    String problem = recoveryError();
    assertTrue(problem.contains("move it and later logs away"), problem);

    Files.delete(file);
    assertEquals(3, recover(new RecordingSnapshotAndTxnVisitor()).lastZxid());
  }

  @Test
  void failsOnZeroedEntryFollowedByValidEntry() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    Path file = layout.log(1);
    byte[] original = Files.readAllBytes(file);
    List<Long> positions = TxnLogFixtures.positions(file);
    Arrays.fill(original, positions.get(1).intValue(), positions.get(2).intValue(), (byte) 0);
    Files.write(file, original);
    String problem = recoveryError();
    assertTrue(problem.contains("a valid entry follows at position " + positions.get(2)), problem);
  }

  @Test
  void failsOnZxidGapBetweenLogFiles() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    TxnLogFixtures.write(layout, 4, 5);
    byte[] original = Files.readAllBytes(layout.log(1));
    Files.write(layout.log(1), Arrays.copyOf(original, original.length - 1));
    String problem = recoveryError();
    assertTrue(
        problem.startsWith(layout.log(4) + ": transactions 0x3 to 0x3 are missing"), problem);
  }

  @Test
  void recoversWhenTornTransactionIsRewrittenInNextLogFile() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    byte[] original = Files.readAllBytes(layout.log(1));
    Files.write(layout.log(1), Arrays.copyOf(original, original.length - 1));
    TxnLogFixtures.write(layout, 3, 5);
    assertEquals(5, recover(new RecordingSnapshotAndTxnVisitor()).lastZxid());
  }

  @Test
  void acceptsZxidJumpAtEpochChange() {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    TxnLogFixtures.write(layout, 0x200000001L, 0x200000002L);
    assertEquals(0x200000002L, recover(new RecordingSnapshotAndTxnVisitor()).lastZxid());
  }

  /** An older dataDir, beside logs that have been purged since. */
  @Test
  void startAndInspectionFailIfTheLogsBeginInTheMiddleOfALaterEpoch() {
    snapshot(0x100000003L);
    TxnLogFixtures.write(layout, 0x200000002L, 0x200000003L);
    String problem = recoveryError();
    assertTrue(problem.contains("0x100000004 to 0x200000001 are missing"), problem);
    assertEquals(
        problem,
        assertThrows(StorageException.class, () -> ZkDirectoryReport.of(directory, directory))
            .getMessage());
  }

  @Test
  void inspectionLeavesATornTailAlone() throws IOException {
    snapshot(0);
    TxnLogFixtures.write(layout, 1, 3);
    byte[] original = Files.readAllBytes(layout.log(1));
    Files.write(layout.log(1), Arrays.copyOf(original, original.length - 1));
    assertEquals(List.of(), ZkDirectoryReport.of(directory, directory).losses());
    assertEquals(original.length - 1, Files.size(layout.log(1)));
  }

  @Test
  void deletesUnfinishedSnapshot() throws IOException {
    Path unfinished = ZkDataDirLayout.unfinished(layout.snapshot(9, ZkSnapshotCompression.NONE));
    Files.writeString(unfinished, "x");
    assertNull(recover(new RecordingSnapshotAndTxnVisitor()).snapshot());
    assertFalse(Files.exists(unfinished));
  }

  @Test
  void rejectsSwappedDataDirAndDataLogDir() throws IOException {
    snapshot(0);
    Path other = directory.resolve("logs");
    String problem =
        String.valueOf(
            assertThrows(StorageException.class, () -> ZkDataDirLayout.open(other, directory))
                .getMessage());
    assertTrue(problem.contains("a snapshot in the log directory"), problem);
  }

  @Test
  void truncationRemovesLaterTransactionsAndSnapshots() {
    snapshot(0);
    snapshot(4);
    TxnLogFixtures.write(layout, 1, 3);
    TxnLogFixtures.write(layout, 4, 5);
    TxnLogTruncator.truncate(layout, 2, TxnLogFixtures.MAX_LENGTH_BYTES);
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    assertEquals(2, recover(sink).lastZxid());
    assertEquals(List.of(1L, 2L), sink.zxids());
  }

  @Test
  void purgeKeepsOnlyRetainedSnapshotsAndTheirLogs() {
    for (long zxid : new long[] {0, 10, 20, 30, 40}) {
      snapshot(zxid);
    }
    TxnLogFixtures.write(layout, 1, 8);
    TxnLogFixtures.write(layout, 9, 15);
    TxnLogFixtures.write(layout, 16, 25);
    TxnLogFixtures.write(layout, 26, 45);
    assertEquals(4, SnapshotAndLogPurger.run(layout, 3));
    assertEquals(List.of(20L, 30L, 40L), layout.snapshots().stream().map(f -> f.zxid()).toList());
    assertEquals(List.of(16L, 26L), layout.logs().stream().map(f -> f.zxid()).toList());
    assertEquals(45, recover(new RecordingSnapshotAndTxnVisitor()).lastZxid());
  }

  private ZkDataRecovery.Result recover(RecordingSnapshotAndTxnVisitor sink) {
    return new ZkDataRecovery(layout, ZkRecoveryConfig.DEFAULT, System::nanoTime).recover(sink);
  }

  private String recoveryError() {
    StorageException error =
        assertThrows(StorageException.class, () -> recover(new RecordingSnapshotAndTxnVisitor()));
    return String.valueOf(error.getMessage());
  }

  private Path snapshot(long zxid) {
    return ZkSnapshotFileWriter.write(
        layout, TxnLogFixtures.rootOnlyTree(zxid), ZkSnapshotConfig.DEFAULT);
  }
}
