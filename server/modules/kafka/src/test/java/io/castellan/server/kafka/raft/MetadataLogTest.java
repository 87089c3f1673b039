package io.castellan.server.kafka.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.KRaftVersionRecord;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.kafka.raft.core.DataLoss;
import io.castellan.server.kafka.raft.core.ElectionState;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.QuorumMembership;
import io.castellan.server.kafka.raft.core.RaftBatch;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.lane.Clock;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens the directory after crashes and damage. Each batch holds one record of 1000 bytes. */
class MetadataLogTest {
  private static final int BATCH_BYTES = batch(0, 1).encode().readableBytes();
  private static final int BATCHES_PER_SEGMENT = 10;

  private final Path root;
  private final Path directory;
  private int voters = 3;
  private boolean isController = true;

  MetadataLogTest(@TempDir Path root) {
    this.root = root;
    this.directory = root.resolve(SnapshotFile.DIRECTORY);
  }

  private boolean hasRun;

  private static RaftBatch batch(long offset, int epoch) {
    byte[] value = new byte[1000];
    Arrays.fill(value, (byte) 'x');
    return RaftBatch.ofValues(offset, epoch, System.currentTimeMillis(), List.of(value));
  }

  private MetadataLog open() {
    return open(root);
  }

  private MetadataLog open(Path logDir) {
    Map<Integer, HostPort> addresses = new TreeMap<>();
    for (int id = 1; id <= voters; id++) {
      addresses.put(id, new HostPort("node", id));
    }
    QuorumConfig quorum =
        new QuorumConfig(
            "c",
            ReplicaKey.of(1),
            "C",
            isController ? Map.of("C", new HostPort("node", 1)) : Map.of(),
            addresses,
            List.of(),
            false,
            true,
            1,
            1,
            1,
            1,
            1);
    RaftConfig config =
        new RaftConfig(
            quorum, logDir, BATCHES_PER_SEGMENT * BATCH_BYTES, Long.MAX_VALUE, 0, -1, 1, 0, hasRun);
    return new MetadataLog(config, TestReplica.read(config), Clock.SYSTEM);
  }

  /** Leaves a killed voter's log of 25 records in three segments. Epoch 2 starts at offset 22. */
  private void writeLog() {
    MetadataLog log = open();
    log.saveElection(ElectionState.of(2), QuorumMembership.STATIC);
    log.clearDataLoss();
    for (int offset = 0; offset < 25; offset++) {
      log.append(batch(offset, offset < 22 ? 1 : 2).encode());
    }
    log.flush();
    log.close(true);
  }

  private Path writeSnapshot(long offset, int epoch) {
    Path file = SnapshotFile.path(directory, new OffsetAndEpoch(offset, epoch));
    SnapshotFile.write(file, epoch, SnapshotFile.Header.STATIC, batch(0, 0).values());
    return file;
  }

  private Path segment(long baseOffset) {
    return SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG);
  }

  private static void overwrite(Path file, int position, int length, int value) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, position, position + length, (byte) value);
    Files.write(file, bytes);
  }

  private static void cut(Path file, long bytes) throws IOException {
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) (Files.size(file) - bytes)));
  }

  /** Opens the log, and checks its end and that it takes another batch. */
  private void assertOpens(long endOffset, int epoch, DataLoss loss) {
    MetadataLog log = open();
    assertEquals(new OffsetAndEpoch(endOffset, epoch), log.state().end());
    assertEquals(loss, log.dataLoss());
    log.append(batch(endOffset, 9).encode());
    assertEquals(BATCH_BYTES, log.read(endOffset, 1).readableBytes());
    log.close(false);
  }

  private void assertRefused(Path file, String remedy) throws IOException {
    byte[] before = Files.readAllBytes(file);
    String message = String.valueOf(assertThrows(StorageException.class, this::open).getMessage());
    assertTrue(message.startsWith(file.toString()) && message.contains(remedy), message);
    assertArrayEquals(before, Files.readAllBytes(file));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 500, 1065})
  void aTornTailIsTruncated(int missingBytes) throws IOException {
    writeLog();
    cut(segment(20), missingBytes);
    assertOpens(24, 2, DataLoss.NONE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTornCommittedBatchIsALossOnlyIfItWasFsynced(boolean fsynced) throws IOException {
    writeLog();
    MetadataLog log = open();
    log.append(batch(25, 2).encode());
    log.onCommitted(26);
    if (fsynced) {
      log.flush();
    }
    log.close(false);
    cut(segment(20), Math.max(0, Files.size(segment(20)) - 6L * BATCH_BYTES + 1));
    assertOpens(25, 2, fsynced ? DataLoss.LOG : DataLoss.NONE);
  }

  @Test
  void aTailOfZerosIsTruncated() throws IOException {
    writeLog();
    overwrite(segment(20), 4 * BATCH_BYTES, BATCH_BYTES, 0);
    assertOpens(24, 2, DataLoss.NONE);
  }

  /** Hits the base offset, the length, the epoch and a value of the segment's second batch. */
  @ParameterizedTest
  @ValueSource(ints = {7, 8, 12, 200})
  void damageBeforeTheTailIsRefused(int position) throws IOException {
    writeLog();
    overwrite(segment(20), BATCH_BYTES + position, 1, 0xee);
    assertRefused(segment(20), "move " + directory);
  }

  @Test
  void onlyABrokerTakesAHoleForAPowerLoss() throws IOException {
    writeLog();
    overwrite(segment(20), 0, 4096, 0);
    assertRefused(segment(20), "move " + directory);
    isController = false;
    assertOpens(20, 1, DataLoss.NONE);
  }

  /** No crash may look like damage or like a loss of data, or take back what was fsynced. */
  @Test
  @Tag("slow")
  void opensAfterACrashAtAnyPoint() throws IOException {
    writeLog();
    Path scratch = Files.createDirectory(root.resolve("scratch"));
    OffsetAndEpoch fetched = new OffsetAndEpoch(90, 4);
    Path source = scratch.resolve("snapshot");
    SnapshotFile.write(source, 4, SnapshotFile.Header.STATIC, List.of());
    Path real = Files.createDirectory(root.resolve("disk"));
    Files.move(directory, real.resolve(SnapshotFile.DIRECTORY));
    FaultyDisk disk = FaultyDisk.over(real);
    TreeMap<Integer, Long> durable = new TreeMap<>(Map.of(0, 22L));

    MetadataLog log = open(disk.root());
    log.truncate(22);
    for (long offset = 22; offset < 33; offset++) {
      log.append(batch(offset, 3).encode());
      log.flush();
      durable.put(disk.journal().now(), offset + 1);
    }
    for (OffsetAndEpoch end : List.of(new OffsetAndEpoch(12, 1), new OffsetAndEpoch(21, 1))) {
      Path file = SnapshotFile.path(disk.root().resolve(SnapshotFile.DIRECTORY), end);
      SnapshotFile.write(file, 1, SnapshotFile.Header.STATIC, List.of());
      log.addSnapshot(end);
    }
    log.writeSnapshot(fetched, 0, Unpooled.wrappedBuffer(Files.readAllBytes(source)));
    assertEquals(QuorumMembership.STATIC, log.installSnapshot(fetched));
    durable.put(disk.journal().now(), 90L);
    log.close(false);

    PostCrashDiskStateGenerator crashes = new PostCrashDiskStateGenerator(disk.journal());
    for (int point = disk.journal().beginning(); point <= disk.journal().now(); point++) {
      crashes.advanceTo(point);
      Path after = Files.createDirectory(scratch.resolve("at-" + point));
      if (point % 2 == 0) {
        crashes.afterKill(after);
      } else {
        crashes.afterPowerLoss(point, after);
      }
      MetadataLog reopened = open(after);
      reopened.close(true);
      assertTrue(
          reopened.state().end().offset() >= durable.floorEntry(point).getValue(), "at " + point);
      assertEquals(DataLoss.NONE, reopened.dataLoss(), "at " + point);
    }
  }

  @Test
  void aMissingOrShortSegmentIsRefused() throws IOException {
    writeLog();
    cut(segment(10), 1);
    assertRefused(segment(10), "move " + directory);
    Files.delete(segment(10));
    assertRefused(segment(20), "continues at offset 20");
  }

  @Test
  void aDamagedSegmentThatASnapshotCoversCanBeDeleted() throws IOException {
    writeLog();
    writeSnapshot(15, 1);
    overwrite(segment(0), 200, 1, 0);
    assertRefused(segment(0), "Delete this segment");
    Files.delete(segment(0));
    assertOpens(25, 2, DataLoss.NONE);
  }

  @Test
  void aDamagedSnapshotCanBeDeletedOnlyIfTheLogCoversIt() throws IOException {
    writeLog();
    Path snapshot = writeSnapshot(15, 1);
    overwrite(snapshot, 500, 1, 0);
    assertRefused(snapshot, "Delete the file");
    Files.delete(snapshot);
    assertOpens(25, 2, DataLoss.NONE);

    Files.delete(segment(0));
    // Exactly the footer's batch, so that every remaining batch is intact.
    cut(writeSnapshot(15, 1), 75);
    assertRefused(snapshot, "before the snapshot's footer. If a majority");
  }

  @Test
  void anUnknownKraftVersionIsRefused() throws IOException {
    MetadataLog log = open();
    log.append(
        RaftBatch.ofControls(0, 1, 0, List.of(new KRaftVersionRecord((short) 0, (short) 2)))
            .encode());
    log.close(false);
    assertRefused(segment(0), "kraft.version 2 is not supported");
  }

  @ParameterizedTest
  @ValueSource(longs = {23, 40, 1L << 40})
  void aLogThatDoesNotContinueTheSnapshotIsDiscarded(long snapshotOffset) throws IOException {
    writeLog();
    writeSnapshot(snapshotOffset, 3);
    Path unfinished =
        Files.createFile(directory.resolve("00000000000000000099-0000000003.checkpoint.part"));
    assertOpens(snapshotOffset, 3, DataLoss.NONE);
    assertFalse(Files.exists(unfinished));
    assertOpens(snapshotOffset + 1, 9, DataLoss.NONE);
  }

  @Test
  void aSnapshotAloneIsACompleteLog() throws IOException {
    Files.createDirectories(directory.resolve("castellan-metadata"));
    writeSnapshot(1L << 33, 1);
    assertOpens(1L << 33, 1, DataLoss.NONE);
  }

  @Test
  void aDamagedSnapshotFromTheLeaderIsNotInstalled() {
    writeLog();
    MetadataLog log = open();
    OffsetAndEpoch end = new OffsetAndEpoch(40, 3);
    log.writeSnapshot(end, 0, Unpooled.wrappedBuffer(new byte[100]));
    assertNull(log.installSnapshot(end));
    assertEquals(1, log.stats().loadErrors.sum());
    log.close(false);
    assertOpens(25, 2, DataLoss.NONE);
  }

  @Test
  void aLossIsRememberedAcrossRestarts() throws IOException {
    writeLog();
    Files.delete(segment(20));
    assertOpens(20, 1, DataLoss.LOG);
    assertOpens(21, 9, DataLoss.LOG);
    MetadataLogReport.of(directory).losses().get(0).accept().run();
    assertOpens(22, 9, DataLoss.NONE);
  }

  @Test
  void theOnlyVoterDoesNotStartWithoutItsRecords() throws IOException {
    voters = 1;
    writeLog();
    Files.delete(segment(20));
    Path epochs = directory.resolve("leader-epoch-checkpoint");
    assertRefused(epochs, "delete this file");
    Files.delete(epochs);
    assertOpens(20, 1, DataLoss.NONE);
  }

  @Test
  void aDamagedQuorumStateIsRefusedAndCountsAsALostVote() throws IOException {
    writeLog();
    Path file = directory.resolve(QuorumStateFile.NAME);
    cut(file, 20);
    assertRefused(file, "Delete it");
    Files.delete(file);
    assertOpens(25, 2, DataLoss.VOTE);
  }

  @Test
  void quorumStateHasApacheKafkasTwoFormats() throws IOException {
    QuorumStateFile file = new QuorumStateFile(root);
    Path path = root.resolve(QuorumStateFile.NAME);
    ElectionState following = new ElectionState(4, 1, null);
    file.write(
        following,
        new QuorumMembership(0, VoterSet.ofStatic("C", Map.of(1, new HostPort("h", 1)))));
    assertEquals(
        "{\"clusterId\":\"\",\"leaderId\":1,\"leaderEpoch\":4,\"votedId\":-1,\"appliedOffset\":0,"
            + "\"currentVoters\":[{\"voterId\":1}],\"data_version\":0}",
        Files.readString(path));
    assertEquals(following, file.read());

    ElectionState voted =
        new ElectionState(5, -1, new ReplicaKey(2, Uuid.parse("-_AAAAAAAAAAAAAAAAAAAQ")));
    file.write(voted, new QuorumMembership(1, VoterSet.EMPTY));
    assertEquals(
        "{\"leaderId\":-1,\"leaderEpoch\":5,\"votedId\":2,"
            + "\"votedDirectoryId\":\"-_AAAAAAAAAAAAAAAAAAAQ\",\"data_version\":1}",
        Files.readString(path));
    assertEquals(voted, file.read());
  }

  @Test
  void anEmptyLogOfANodeThatHasRunIsALostDisk() {
    hasRun = true;
    for (voters = 2; voters <= 3; voters++) {
      MetadataLog log = open();
      assertEquals(DataLoss.DISK, log.dataLoss());
      log.close(false);
    }
  }
}
