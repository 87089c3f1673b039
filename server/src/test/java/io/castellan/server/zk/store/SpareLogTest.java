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

class SpareLogTest {
  private static final TxnLogSettings SETTINGS = new TxnLogSettings(1 << 20, 0, true, 1000);

  private final Queue<Runnable> maker = new ArrayDeque<>();
  @TempDir private Path directory;
  private StoreLayout layout;
  private Path spare;

  @BeforeEach
  void open() {
    layout = StoreLayout.open(directory, directory);
    SnapshotWriter.write(layout, LogFiles.treeOfRoot(0), SnapshotSettings.STOCK);
    spare = layout.logDirectory().resolve("unfinished-log");
  }

  @Test
  void usesPreallocatedFileAsNextLog() throws IOException {
    Files.write(spare, new byte[] {1, 2, 3}); // left over from a crash
    try (TxnLog log = log()) {
      log.append(LogFiles.create(1));
      log.roll();
      maker.remove().run();
      byte[] made = Files.readAllBytes(spare);
      assertEquals(1 << 20, made.length);
      assertTrue(Arrays.equals(new byte[made.length], made));
      log.append(LogFiles.create(2));
      assertFalse(Files.exists(spare));
      log.append(LogFiles.create(3));
    }
    assertEquals(1 << 20, Files.size(layout.log(2)));
    assertRecovers(3);
  }

  /** A follower reruns recovery after a TRUNC from its leader. */
  @Test
  void preallocatedFileSurvivesRecoveryOfRunningServer() {
    try (TxnLog log = log()) {
      log.append(LogFiles.create(1));
      log.roll();
      maker.remove().run();
      assertRecovers(1);
      log.append(LogFiles.create(2));
    }
    assertRecovers(2);
  }

  @Test
  void toleratesDeletedPreallocatedFile() throws IOException {
    try (TxnLog log = log()) {
      log.append(LogFiles.create(1));
      log.roll();
      maker.remove().run();
      Files.delete(spare);
      log.append(LogFiles.create(2));
    }
    assertRecovers(2);
  }

  @Test
  void appendDoesNotWaitForPreallocation() {
    try (TxnLog log = log()) {
      for (int zxid = 1; zxid <= 3; zxid++) {
        log.append(LogFiles.create(zxid));
        log.roll();
      }
    }
    assertEquals(1, maker.size());
    assertRecovers(3);
  }

  private void assertRecovers(long last) {
    RecordingSink sink = new RecordingSink();
    new Recovery(layout, StoreSettings.STOCK, System::nanoTime).recover(sink);
    assertEquals(LongStream.rangeClosed(1, last).boxed().toList(), sink.zxids());
  }

  private TxnLog log() {
    TxnLog log = new TxnLog(layout, SETTINGS, System::nanoTime, new ZooKeeperMetrics().log());
    log.makeInAdvance(maker::add);
    return log;
  }
}
