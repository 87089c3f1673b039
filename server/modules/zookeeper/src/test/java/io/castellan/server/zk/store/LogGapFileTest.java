package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.storage.BitFlips;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogGapFileTest {
  private static final long LAST_ZXID = 9999;

  @Test
  void noChangedBitNarrowsTheGap(@TempDir Path root) throws Exception {
    ZkDataDirLayout layout = ZkDataDirLayout.open(root, root);
    MissingZkDataFileDetector detector = new MissingZkDataFileDetector();
    detector.onLogClosed(root.resolve("deleted"), 1234);
    detector.storeGap(layout);
    assertEquals(1234, gapAfterRestart(layout));
    Path file = layout.logDirectory().resolve("castellan.state");
    BitFlips.forEach(
        file, Integer.MAX_VALUE, bit -> assertEquals(LAST_ZXID, gapAfterRestart(layout), bit));
    Path old = Files.writeString(file.resolveSibling("castellan.log-gap"), "77");
    assertEquals(77, gapAfterRestart(layout), "as releases wrote it");
    detector = new MissingZkDataFileDetector();
    detector.rescan(layout, LAST_ZXID);
    detector.storeGap(layout);
    assertFalse(Files.exists(old));
    assertEquals(77, gapAfterRestart(layout), "migrated");
  }

  private static long gapAfterRestart(ZkDataDirLayout layout) {
    MissingZkDataFileDetector detector = new MissingZkDataFileDetector();
    detector.rescan(layout, LAST_ZXID);
    return detector.lostThroughZxid();
  }
}
