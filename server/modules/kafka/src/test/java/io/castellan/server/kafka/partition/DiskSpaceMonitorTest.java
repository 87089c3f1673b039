package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskSpaceMonitorTest {
  @TempDir Path root;

  @Test
  void aLateProbeDoesNotSuppressTheNext() throws IOException {
    ManualClock clock = new ManualClock();
    clock.advanceMs(1000 - Math.floorMod(clock.monotonicMs(), 1000));
    Lane lane = new Lane("checkpoints", 8, clock, (failed, cause) -> {});
    FaultyDisk disk = FaultyDisk.over(root);
    disk.failWhen(SimulatedFileOperation.changes(), FaultyDisk.NO_SPACE);
    DiskSpaceMonitor monitor = new DiskSpaceMonitor(disk.root());
    monitor.onDiskFull(
        StorageException.failed("append to", root, new IOException(FaultyDisk.NO_SPACE)),
        clock.monotonicMs());
    monitor.watch(lane);
    clock.advanceMs(1005);
    lane.runOnce();
    assertEquals(LocalFault.Kind.DISK_FULL, monitor.fault());

    disk.heal();
    clock.advanceMs(995);
    lane.runOnce();

    assertNull(monitor.fault());
  }

  /** As on a follower whose leader has refused the write that did not fit. */
  @Test
  void aNearlyFullDiskIsFreedAsAFullOneButTakesWrites() {
    DiskSpaceMonitor monitor = new DiskSpaceMonitor(root);
    monitor.check(1000, 1L << 30);
    assertFalse(monitor.wasFullSince(0));

    monitor.check(2000, 96 << 10);

    assertTrue(monitor.wasFullSince(0));
    assertFalse(monitor.wasFullSince(2000));
    assertNull(monitor.fault());
  }

  @ParameterizedTest
  @CsvSource({"Disk quota exceeded,DISK_FULL", "Too many open files,NO_DESCRIPTORS"})
  void faultEndsWithoutAnAppendButNotBeforeAWriteWorks(String error, LocalFault.Kind kind)
      throws IOException {
    FaultyDisk disk = FaultyDisk.over(root);
    DiskSpaceMonitor monitor = new DiskSpaceMonitor(disk.root());
    monitor.check(0);
    assertEquals(0, disk.count(SimulatedFileOperation.changes()));

    disk.failWhen(SimulatedFileOperation.of(SimulatedFileOperation.Kind.CREATE), error);
    monitor.onDiskFull(StorageException.failed("append to", root, new IOException(error)), 0);
    monitor.check(5_000);
    assertEquals(kind, monitor.fault());

    disk.heal();
    monitor.check(10_000);
    assertNull(monitor.fault());
    try (var left = Files.list(root)) {
      assertEquals(0, left.count());
    }
  }
}
