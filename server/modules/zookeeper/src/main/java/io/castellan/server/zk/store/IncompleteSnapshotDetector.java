package io.castellan.server.zk.store;

import io.castellan.server.storage.PositionalFileReader;
import io.castellan.server.storage.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Checks a few bytes of a snapshot to detect an incomplete file without reading all of it. Apache
 * ZooKeeper writes snapshots under their final names, so a crash leaves partial files, which a
 * purge must not count as retained snapshots.
 */
final class IncompleteSnapshotDetector {
  private static final byte[] END_MARK = {0, 0, 0, 1, '/'};
  private static final byte[] GZIP_HEAD = {0x1f, (byte) 0x8b};
  private static final byte[] SNAPPY_HEAD = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  private static final int SMALLEST_FILE_BYTES = 10;

  private IncompleteSnapshotDetector() {}

  /**
   * Returns why the file is not a complete snapshot, or null if it appears complete.
   *
   * @throws StorageException if it cannot be read
   */
  static @Nullable String problem(Path path) {
    try (PositionalFileReader file = PositionalFileReader.open(path)) {
      if (file.size() < SMALLEST_FILE_BYTES) {
        return "file size: " + file.size() + " (expected: >= " + SMALLEST_FILE_BYTES + ")";
      }
      return switch (ZkSnapshotReader.compressionOf(path)) {
        case NONE ->
            matchesAt(file, file.size() - END_MARK.length, END_MARK)
                ? null
                : "the file does not end with the end marker 00 00 00 01 2f";
        case GZ ->
            matchesAt(file, 0, GZIP_HEAD) ? null : "the file does not start with a gzip header";
        case SNAPPY ->
            matchesAt(file, 0, SNAPPY_HEAD) ? null : "the file does not start with a snappy header";
      };
    }
  }

  private static boolean matchesAt(PositionalFileReader file, long position, byte[] expected) {
    byte[] found = new byte[expected.length];
    file.readFully(ByteBuffer.wrap(found), position);
    return Arrays.equals(found, expected);
  }

  /**
   * Detects a snapshot's compression from its first bytes.
   *
   * @throws StorageException if it cannot be read
   */
  static ZkSnapshotCompression detectCompression(Path path) {
    try (PositionalFileReader file = PositionalFileReader.open(path)) {
      if (file.size() < SMALLEST_FILE_BYTES) {
        return ZkSnapshotCompression.NONE;
      } else if (matchesAt(file, 0, GZIP_HEAD)) {
        return ZkSnapshotCompression.GZ;
      }
      return matchesAt(file, 0, SNAPPY_HEAD)
          ? ZkSnapshotCompression.SNAPPY
          : ZkSnapshotCompression.NONE;
    }
  }
}
