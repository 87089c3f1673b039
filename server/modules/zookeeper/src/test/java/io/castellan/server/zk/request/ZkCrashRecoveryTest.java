package io.castellan.server.zk.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooDisk;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.PostCrashDiskStateGenerator;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.SetData;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that acknowledged writes survive a crash at every disk operation, and the failure of any
 * single disk operation. It runs the whole server, without sockets, on a simulated disk.
 */
class ZkCrashRecoveryTest {
  private static final int ROUNDS = 10;
  private static final int SNAP_COUNT = 40;

  @TempDir Path scratch;

  /** The number of creates and setData requests that have been acknowledged to clients. */
  private record AckedWrites(int creates, int sets) {}

  private final TreeMap<Integer, AckedWrites> ackedByStep = new TreeMap<>();
  private int directoryCount;

  @Test
  @Tag("slow")
  void ackedWritesSurviveCrashAtEveryDiskOperation() throws IOException {
    long seed = 11;
    FaultyDisk disk = FaultyDisk.over(newDirectory());
    runWorkload(disk, seed);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    for (int step = disk.journal().beginning(); step <= replay.end(); step++) {
      replay.advanceTo(step);
      Path afterKill = newDirectory();
      replay.afterKill(afterKill);
      assertAckedWritesRecovered(afterKill, step, "process killed, seed " + seed);
      for (long attempt = 0; attempt < 2; attempt++) {
        Path afterPowerLoss = newDirectory();
        replay.afterPowerLoss(seed * 100 + attempt, afterPowerLoss);
        assertAckedWritesRecovered(
            afterPowerLoss, step, "power loss, seed " + seed + ", attempt " + attempt);
      }
    }
    assertEquals(
        new AckedWrites(createsBeforeRound(ROUNDS), ROUNDS), ackedByStep.lastEntry().getValue());
  }

  @Test
  @Tag("slow")
  void ackedWritesSurviveFailureOfAnyDiskOperation() throws IOException {
    FaultyDisk healthyDisk = FaultyDisk.over(newDirectory());
    runWorkload(healthyDisk, 13);
    long changes = healthyDisk.count(SimulatedFileOperation.changes());
    for (int n = 1; n <= changes; n++) {
      Path directory = newDirectory();
      FaultyDisk disk = FaultyDisk.over(directory);
      disk.failNth(n, SimulatedFileOperation.changes(), FaultyDisk.NO_SPACE);
      ackedByStep.clear();
      runWorkload(disk, 13);
      assertAckedWritesRecovered(directory, Integer.MAX_VALUE, "operation " + n + " failed");
    }
  }

  /** Runs two clients' writes until they finish or the transaction log fails. */
  private void runWorkload(FaultyDisk disk, long seed) {
    Random random = new Random(seed);
    ManualClock clock = new ManualClock();
    ZnodeTree tree = newTree();
    ZkDataDirectories dataDirectories;
    try {
      dataDirectories = open(disk.root(), clock);
    } catch (StorageException failed) {
      return; // The injected disk fault made startup fail, so there is no workload to run.
    }
    try {
      dataDirectories.recover(tree);
      DeterministicZkServer server =
          new DeterministicZkServer(clock, dataDirectories, tree, SNAP_COUNT);
      var writer = server.connect().open(10_000);
      var other = server.connect().open(10_000);
      run(server, disk, writer, other);
      other.send(0, OpCode.CREATE, new Create.Request("/set", null, Acl.OPEN, 0)::write);
      run(server, disk, writer, other);
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = createsBeforeRound(round); i < createsBeforeRound(round + 1); i++) {
          byte[] data = new byte[random.nextInt(8) == 0 ? random.nextInt(9000) : 10];
          random.nextBytes(data);
          writer.send(i, OpCode.CREATE, new Create.Request("/n" + i, data, Acl.OPEN, 0)::write);
        }
        other.send(round, OpCode.SET_DATA, new SetData.Request("/set", null, round)::write);
        run(server, disk, writer, other);
      }
    } catch (StorageException failed) {
      assertTrue(String.valueOf(failed.getMessage()).endsWith(FaultyDisk.NO_SPACE));
    } finally {
      disk.heal();
      dataDirectories.close();
    }
  }

  /**
   * Returns the total number of znodes that the workload creates before the given round. Even
   * rounds create 2 znodes, and odd rounds create 28.
   */
  private static int createsBeforeRound(int round) {
    return round / 2 * 30 + round % 2 * 2;
  }

  private void run(
      DeterministicZkServer server,
      FaultyDisk disk,
      DeterministicZkServer.TestClient writer,
      DeterministicZkServer.TestClient other) {
    while (server.step()) {
      List<Integer> errors = new ArrayList<>(writer.errors());
      errors.addAll(other.errors());
      assertTrue(errors.stream().allMatch(error -> error == 0), errors::toString);
      ackedByStep.put(
          disk.journal().now(),
          new AckedWrites(writer.replies.size(), Math.max(0, other.replies.size() - 1)));
    }
  }

  private void assertAckedWritesRecovered(Path directory, int step, String scenario) {
    String description = scenario + ", step " + step;
    ZnodeTree tree = newTree();
    ManualClock clock = new ManualClock();
    try (ZkDataDirectories dataDirectories = open(directory, clock)) {
      dataDirectories.recover(tree);
    } catch (StorageException failure) {
      throw new AssertionError(description, failure);
    }
    assertEquals(0, tree.digestMismatchCount(), description);
    var last = ackedByStep.floorEntry(step);
    AckedWrites acked = last == null ? new AckedWrites(0, 0) : last.getValue();
    for (int i = 0; i < acked.creates; i++) {
      assertNotNull(tree.image().find("/n" + i), description + ": /n" + i);
    }
    if (acked.sets > 0) {
      Znode node = tree.image().find("/set");
      assertTrue(node != null && node.version() >= acked.sets, description + ": " + node);
    }
  }

  private static ZnodeTree newTree() {
    return new ZnodeTree(new DataTreeOptions(true, false, false));
  }

  @Test
  void aMyIdThatWasWrittenJustBeforeTheStartSurvivesAPowerCut() throws IOException {
    FaultyDisk disk = FaultyDisk.over(newDirectory());
    Files.writeString(disk.root().resolve("myid"), "2");
    open(disk.root(), new ManualClock()).close();

    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    Path after = newDirectory();
    replay.afterPowerLoss(after);
    assertEquals("2", Files.readString(after.resolve("myid")));
  }

  private static ZkDataDirectories open(Path directory, ManualClock clock) {
    ZooDisk disk =
        new ZooDisk(
            directory,
            directory,
            true,
            SNAP_COUNT,
            0,
            16,
            0,
            true,
            1000,
            false,
            true,
            true,
            "",
            true,
            true);
    return ZkDataDirectories.open(disk, clock, new ZooKeeperMetrics());
  }

  private Path newDirectory() throws IOException {
    return Files.createDirectory(scratch.resolve("" + directoryCount++));
  }
}
