package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.lane.Clock;
import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import io.castellan.server.zk.pipeline.ZkTxnLogWriter;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the zoo.cfg keys for the transaction log affect it. */
class TxnLogConfigKeysTest {
  private static final long FSYNC_MS = 600;

  @TempDir Path directory;

  @Test
  void preallocatesInStepsOfPreAllocSize() throws IOException {
    writeTen(Map.of("preAllocSize", "64"));
    assertEquals(16 + 65_536, Files.size(log(1)));
  }

  @Test
  void doesNotPreallocateWhenPreAllocSizeIsZero() throws IOException {
    writeTen(Map.of("preAllocSize", "0"));
    assertEquals(TxnLogFixtures.positions(log(1)).get(10), Files.size(log(1)));
  }

  @Test
  void rollsLogAtFirstFsyncAfterFileExceedsSizeLimit() {
    write(30, Map.of("txnLogSizeLimitInKb", "1", "preAllocSize", "0"));
    List<ZkDataDirLayout.ZxidFile> logs = ZkDataDirLayout.of(directory, directory).logs();
    assertTrue(logs.size() >= 3, logs.toString());
    for (ZkDataDirLayout.ZxidFile full : logs.subList(0, logs.size() - 1)) {
      List<Long> positions = TxnLogFixtures.positions(full.path());
      assertTrue(positions.get(positions.size() - 1) > 1024, full + " " + positions);
      assertTrue(positions.get(positions.size() - 2) <= 1024, full + " " + positions);
    }
  }

  @Test
  void countsFsyncsSlowerThanWarningThreshold() {
    assertEquals(0, writeTen(Map.of()).txnLog().slowFsyncCount());
    assertEquals(
        10 + 1, // Expect ten explicit fsyncs, plus one when the log is closed.
        writeTen(Map.of("fsync.warningthresholdms", "599")).txnLog().slowFsyncCount());
    assertEquals(0, writeTen(Map.of("fsync.warningthresholdms", "600")).txnLog().slowFsyncCount());
  }

  @Test
  void skipsFsyncWhenForceSyncIsDisabled() {
    ZooKeeperMetrics metrics = writeTen(Map.of("forceSync", "no", "fsync.warningthresholdms", "0"));
    assertEquals(0, metrics.txnLog().slowFsyncCount());
  }

  private ZooKeeperMetrics writeTen(Map<String, String> keys) {
    return write(10, keys);
  }

  /** Writes transactions of about 100 bytes to an empty directory, with one fsync each. */
  private ZooKeeperMetrics write(int count, Map<String, String> keys) {
    deleteAll();
    Map<String, String> entries = new HashMap<>(keys);
    entries.put("dataDir", directory.toString());
    entries.put("clientPort", "0");
    entries.put("digest.enabled", "false");
    ZooCfg config = ZooCfg.of(entries, Map.of());
    ZooKeeperMetrics metrics = new ZooKeeperMetrics();
    try (ZkDataDirectories directories =
        ZkDataDirectories.open(config.disk(), new SlowClock(), metrics)) {
      directories.recover(new ZnodeTree(new DataTreeOptions(false, false, false)));
      ZkTxnLogWriter log = directories.log();
      for (long zxid = 1; zxid <= count; zxid++) {
        log.append(TxnLogFixtures.create(zxid));
        log.fsync();
      }
    }
    return metrics;
  }

  private void deleteAll() {
    ZkDataDirLayout layout = ZkDataDirLayout.open(directory, directory);
    layout.logs().forEach(SnapshotAndLogPurger::delete);
    layout.snapshots().forEach(SnapshotAndLogPurger::delete);
  }

  private Path log(long zxid) {
    return ZkDataDirLayout.of(directory, directory).log(zxid);
  }

  /** A clock that advances on every read, so that each fsync appears slow. */
  private static final class SlowClock implements Clock {
    private final AtomicLong nanos = new AtomicLong();

    @Override
    public long nanoTime() {
      return nanos.addAndGet(FSYNC_MS * 1_000_000);
    }

    @Override
    public long wallClockMs() {
      return 0;
    }
  }
}
