package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CorruptTxnLogScannerTest {
  private static final int FILE_BYTES = 300_001;

  /** The positions are at the edges of the file, of a chunk and of the read buffer. */
  @ParameterizedTest
  @ValueSource(ints = {0, 7, 65_535, 65_536, 262_143, 262_144, FILE_BYTES - 1})
  void nonZeroByteIsFoundOnlyWithinTheRange(int position, @TempDir Path directory)
      throws IOException {
    byte[] bytes = new byte[FILE_BYTES];
    bytes[position] = -1;
    try (var file = new SlidingFileReadBuffer(Files.write(directory.resolve("log.1"), bytes))) {
      var scanner = new CorruptTxnLogScanner(file, FILE_BYTES);

      assertEquals(position, scanner.firstNonZero(0, FILE_BYTES));
      assertEquals(position, scanner.firstNonZero(position / 3, position + 1L));
      assertEquals(position, scanner.firstNonZero(position, FILE_BYTES));
      assertEquals(-1, scanner.firstNonZero(0, position));
      assertEquals(-1, scanner.firstNonZero(position + 1L, FILE_BYTES));
    }
  }
}
