package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SegmentsWithTxnIndexFileTest {
  @ParameterizedTest
  @CsvSource({"100, true", "garbage, false"})
  void keepsAFileWithoutAChecksumOnlyIfItListsOffsets(
      String line, boolean kept, @TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve(SegmentsWithTxnIndexFile.FILE), line + "\n");
    var _ = SegmentsWithTxnIndexFile.read(directory);
    assertEquals(kept, Files.exists(file));
  }
}
