package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the handling of deleted ZooKeeper data files. A learner must never be synced across a
 * deleted log, and a directory must not be recreated while its volume is unmounted.
 */
class LostZkDataFilesTest {
  private static final long EPOCH_1 = 1L << 32;
  private static final long EPOCH_2 = 2L << 32;

  @TempDir Path directory;

  @Test
  void refusesDiffSyncAcrossDeletedTxnLogEvenAfterRestart() throws IOException {
    ZnodeTree tree = new ZnodeTree(SampleZkTxns.RULES);
    try (ZkDataDirectories directories = open(tree)) {
      writeLog(directories, EPOCH_1 + 1);
      writeLog(directories, EPOCH_1 + 2);
      Files.delete(ZkDataDirLayout.of(directory, directory).log(EPOCH_1 + 2));
      assertEquals(1, directories.findMissingFiles().size());
      directories.writeSnapshot(new ZkSnapshotContents(EPOCH_1 + 2, tree.sessions(), tree.image()));
      writeLog(directories, EPOCH_2 + 1);
    }
    try (ZkDataDirectories directories = open(new ZnodeTree(SampleZkTxns.RULES))) {
      QuorumPeerStorage store = directories.quorumPeerStore();
      assertFalse(store.syncSource(0).canSyncFrom(EPOCH_1 + 1), "a DIFF would skip the gap");
      assertTrue(store.syncSource(0).canSyncFrom(EPOCH_2 + 1));
      assertEquals(EPOCH_1 + 2, store.oldestZxid());
    }
  }

  @Test
  void doesNotRecreateTxnLogDirectoryWhileItsVolumeIsUnmounted() throws IOException {
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    AtomicInteger device = new AtomicInteger(1);
    UnmountedDataDirDetector volumes = new UnmountedDataDirDetector(layout, path -> device.get());
    Files.delete(layout.logDirectory());

    device.set(2);
    assertThrows(StorageException.class, volumes::ensureDirectories);
    assertFalse(Files.exists(layout.logDirectory()));

    device.set(1);
    volumes.ensureDirectories();
    assertTrue(Files.isDirectory(layout.logDirectory()));
  }

  @Test
  void tellsUnmountedBindMountFromDeletion() throws IOException {
    Path mount = Files.createDirectory(directory.toRealPath().resolve("zk volume"));
    Path data = Files.createSymbolicLink(directory.resolve("link"), mount).resolve("data");
    Path table =
        Files.writeString(
            directory.resolve("mountinfo"),
            "2 1 8:1 /source " + mount.toString().replace(" ", "\\040") + " rw\n");
    ZkDataDirLayout layout = ZkDataDirLayout.open(data, data);
    UnmountedDataDirDetector volumes = new UnmountedDataDirDetector(layout, table);

    Files.delete(layout.logDirectory());
    Files.delete(data);
    volumes.ensureDirectories();
    assertTrue(Files.isDirectory(layout.logDirectory()));

    // An unmount uncovers another directory of the same device.
    Files.move(mount, directory.resolve("source"));
    Files.createDirectory(mount);
    assertThrows(StorageException.class, volumes::ensureDirectories);
    assertFalse(Files.exists(data));
  }

  private ZkDataDirectories open(ZnodeTree tree) {
    Map<String, String> config =
        Map.of("dataDir", directory.toString(), "clientPort", "0", "preAllocSize", "64");
    ZkDataDirectories directories =
        ZkDataDirectories.open(
            ZooCfg.of(config, Map.of()).disk(), Clock.SYSTEM, new ZooKeeperMetrics());
    directories.recover(tree);
    return directories;
  }

  private static void writeLog(ZkDataDirectories directories, long zxid) {
    TxnHeader header = new TxnHeader(1, 1, zxid, 0, OpCode.ERROR.code());
    directories.log().append(new LoggedTxn(header, new ErrorTxn(-101), null));
    directories.log().roll();
  }
}
