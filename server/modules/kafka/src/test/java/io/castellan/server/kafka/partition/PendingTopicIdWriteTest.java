package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.SimulatedFileOperation;
import io.castellan.server.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PendingTopicIdWriteTest {
  private static final Uuid ID = new Uuid(7, 8);

  private final Path directory;

  PendingTopicIdWriteTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  void writesPartitionMetadataFileOnlyOnce() throws Exception {
    PendingTopicIdWrite pendingWrite = new PendingTopicIdWrite(directory, ID);
    pendingWrite.write();
    assertEquals(ID, PartitionMetadataFile.read(directory));
    Path written = directory.resolve("partition.metadata");
    Files.delete(written);
    pendingWrite.write();
    assertFalse(Files.exists(written));
  }

  @Test
  void doesNotRecreateDeletedLogDirectory() {
    Path gone = directory.resolve("orders-3");
    new PendingTopicIdWrite(gone, ID).write();
    assertFalse(Files.exists(gone));
  }

  /**
   * The write of partition.metadata fails on a full disk, and the topic is then deleted. A retry
   * must not write the old topic id into the directory of a recreated topic.
   */
  @Test
  void cancellingFailedWriteOfPartitionMetadataFileStopsRetries() throws Exception {
    FaultyDisk disk = FaultyDisk.over(directory);
    disk.setFreeSpace(0);
    PendingTopicIdWrite pendingWrite = new PendingTopicIdWrite(disk.root(), ID);
    assertThrows(StorageException.class, pendingWrite::write);
    pendingWrite.cancelAndAwait();
    disk.heal();
    pendingWrite.write();
    assertNull(PartitionMetadataFile.read(directory));
  }

  @Test
  void cancelledWriteOfPartitionMetadataFileDoesNoDiskIo() throws Exception {
    FaultyDisk disk = FaultyDisk.over(directory);
    PendingTopicIdWrite pendingWrite = new PendingTopicIdWrite(disk.root(), ID);
    pendingWrite.cancelAndAwait();
    pendingWrite.write();
    assertEquals(0, disk.count(SimulatedFileOperation.changes()));
  }

  @Test
  void reportsTopicIdWriteFailureToEveryCaller() throws Exception {
    Files.createDirectories(directory.resolve("partition.metadata.tmp"));
    PendingTopicIdWrite pendingWrite = new PendingTopicIdWrite(directory, ID);
    assertThrows(StorageException.class, pendingWrite::write);
    assertThrows(StorageException.class, pendingWrite::write);
  }
}
