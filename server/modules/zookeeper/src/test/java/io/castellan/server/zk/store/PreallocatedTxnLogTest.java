package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.metrics.ZooKeeperMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PreallocatedTxnLogTest {
  private static final ZkTxnLogConfig LOG_CONFIG = new ZkTxnLogConfig(1 << 20, 0, true, 1000);

  private final Queue<Runnable> executor = new ArrayDeque<>();
  @TempDir private Path directory;
  private ZkDataDirLayout layout;
  private Path preallocatedFile;

  @BeforeEach
  void open() {
    layout = ZkDataDirLayout.open(directory, directory);
    ZkSnapshotFileWriter.write(layout, TxnLogFixtures.rootOnlyTree(0), ZkSnapshotConfig.DEFAULT);
    preallocatedFile = layout.logDirectory().resolve("unfinished-log");
  }

  @Test
  void usesPreallocatedFileAsNextLog() throws IOException {
    // Simulate a preallocated file left behind by a crash.
    Files.write(preallocatedFile, new byte[] {1, 2, 3});
    try (TxnLog log = log()) {
      log.append(TxnLogFixtures.create(1));
      log.roll();
      executor.remove().run();
      byte[] content = Files.readAllBytes(preallocatedFile);
      assertEquals(1 << 20, content.length);
      assertTrue(Arrays.equals(new byte[content.length], content));
      log.append(TxnLogFixtures.create(2));
      assertFalse(Files.exists(preallocatedFile));
      log.append(TxnLogFixtures.create(3));
    }
    assertEquals(1 << 20, Files.size(layout.log(2)));
    assertRecovers(3);
  }

  /**
   * A running follower repeats recovery after its leader sends TRUNC, and that must not delete the
   * preallocated log file.
   */
  @Test
  void recoveryDuringPreallocationDoesNotBreakLaterAppends() {
    try (TxnLog log = log()) {
      log.append(TxnLogFixtures.create(1));
      log.roll();
      executor.remove().run();
      assertRecovers(1);
      log.append(TxnLogFixtures.create(2));
    }
    assertRecovers(2);
  }

  @Test
  void appendSucceedsAfterPreallocatedNextLogFileIsDeleted() throws IOException {
    try (TxnLog log = log()) {
      log.append(TxnLogFixtures.create(1));
      log.roll();
      executor.remove().run();
      Files.delete(preallocatedFile);
      log.append(TxnLogFixtures.create(2));
    }
    assertRecovers(2);
  }

  @Test
  void appendDoesNotWaitForBackgroundPreallocationOfNextLog() {
    try (TxnLog log = log()) {
      for (int zxid = 1; zxid <= 3; zxid++) {
        log.append(TxnLogFixtures.create(zxid));
        log.roll();
      }
    }
    assertEquals(1, executor.size());
    assertRecovers(3);
  }

  private void assertRecovers(long last) {
    RecordingSnapshotAndTxnVisitor sink = new RecordingSnapshotAndTxnVisitor();
    new ZkDataRecovery(layout, ZkRecoveryConfig.DEFAULT, System::nanoTime).recover(sink);
    assertEquals(LongStream.rangeClosed(1, last).boxed().toList(), sink.zxids());
  }

  private TxnLog log() {
    TxnLog log = new TxnLog(layout, LOG_CONFIG, System::nanoTime, new ZooKeeperMetrics().txnLog());
    log.enablePreallocation(executor::add);
    return log;
  }
}
