package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CorruptZkSnapshotTest {
  private static final String SNAPPY_HEADER = "82534e41505059000000000100000001";

  @TempDir Path directory;

  /**
   * Each test case is a corrupt Snappy block. In order, the blocks declare a negative compressed
   * length, a huge compressed length, a huge uncompressed length and a negative uncompressed
   * length.
   */
  @ParameterizedTest
  @ValueSource(strings = {"8000000000", "7f00000000", "00000005f0ffffff07", "00000005ffffffff0f"})
  void recoverySkipsSnappySnapshotWithBadBlockLength(String block) throws IOException {
    ZkDataDirLayout layout = new ZkDataDirLayout(directory, directory);
    Path older =
        ZkSnapshotFileWriter.write(
            layout, TxnLogFixtures.rootOnlyTree(1), ZkSnapshotConfig.DEFAULT);
    Files.write(
        layout.snapshot(2, ZkSnapshotCompression.SNAPPY),
        HexFormat.of().parseHex(SNAPPY_HEADER + block));

    ZkDataRecovery.Result recovered =
        new ZkDataRecovery(layout, ZkRecoveryConfig.DEFAULT, () -> 0)
            .recover(new DataTreeLoader(new ZnodeTree(DataTreeOptions.DEFAULT)));

    assertEquals(older, recovered.snapshot());
  }

  @Test
  void snapshotOfNewerFormatIsSkippedOnlyIfLogsReplaceIt() throws IOException {
    ZkDataDirLayout layout = new ZkDataDirLayout(directory, directory);
    ZkSnapshotFileWriter.write(layout, TxnLogFixtures.rootOnlyTree(1), ZkSnapshotConfig.DEFAULT);
    Path newer =
        ZkSnapshotFileWriter.write(
            layout, TxnLogFixtures.rootOnlyTree(3), ZkSnapshotConfig.DEFAULT);
    byte[] bytes = Files.readAllBytes(newer);
    bytes[7] = ZkSnapshotFormat.VERSION + 1;
    Files.write(newer, bytes);
    ZkDataRecovery recovery = new ZkDataRecovery(layout, ZkRecoveryConfig.DEFAULT, () -> 0);

    StorageException refused =
        assertThrows(
            StorageException.class, () -> recovery.recover(new RecordingSnapshotAndTxnVisitor()));
    assertTrue(String.valueOf(refused.getMessage()).contains("unknown format version"));

    TxnLogFixtures.write(layout, 2, 3);
    assertEquals(3, recovery.recover(new RecordingSnapshotAndTxnVisitor()).lastZxid());
  }
}
