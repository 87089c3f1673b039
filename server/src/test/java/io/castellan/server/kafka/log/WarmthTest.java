package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is believed to be in memory. */
class WarmthTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;
  private final Warmth warmth = new Warmth();
  private Path file = Path.of("");

  @BeforeEach
  void makeFile() throws IOException {
    file = Files.write(directory.resolve("file"), new byte[MIB]);
  }

  private void bring(int position) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      warmth.bring(file, channel, position, MIB);
    }
  }

  @Test
  void whatWasBroughtIsThere() throws IOException {
    assertFalse(warmth.has(0, MIB));
    bring(0);
    assertTrue(warmth.has(0, MIB));
    assertFalse(warmth.has(0, 100 * MIB));
  }

  @Test
  void whatLiesBetweenTwoFindingsIsBelievedToBeThere() throws IOException {
    warmth.bring(0, MIB, (position, size) -> true);
    assertTrue(warmth.has(4 * MIB, MIB));
  }

  @Test
  void whatTheSystemHasReadAheadSaysNothingOfTheRest() throws IOException {
    List<Long> seeks = new ArrayList<>();
    for (int at = 0; at < 8 * MIB; at += MIB) {
      long readAhead = at + 2L * MIB;
      warmth.bring(
          at,
          MIB,
          (position, size) -> {
            if (position >= readAhead) {
              seeks.add(position);
            }
            return position < readAhead;
          });
      assertFalse(warmth.has(at + MIB, MIB), "after " + at);
    }
    assertEquals(List.of(5L * MIB - 1, 9L * MIB - 1), seeks);
  }

  @Test
  void readersFarApartDoNotForgetEachOthersFindings() throws IOException {
    for (int reader = 0; reader < 8; reader++) {
      bring(reader * 100 * MIB);
    }
    for (int reader = 0; reader < 8; reader++) {
      assertTrue(warmth.has(reader * 100 * MIB, MIB), "reader " + reader);
    }
  }

  @Test
  void aReaderThatGoesOnTakesNobodysPlace() throws IOException {
    bring(1000 * MIB);
    for (int position = 0; position < 50; position++) {
      bring(position * MIB);
    }
    assertTrue(warmth.has(1000 * MIB, MIB));
    assertTrue(warmth.has(49 * MIB, MIB));
    assertFalse(warmth.has(0, MIB));
  }

  @Test
  void theReaderThatHasNotBeenHereForLongestIsForgotten() throws IOException {
    for (int reader = 0; reader < 9; reader++) {
      bring(reader * 100 * MIB);
    }
    assertFalse(warmth.has(0, MIB));
    assertTrue(warmth.has(100 * MIB, MIB));
    assertTrue(warmth.has(800 * MIB, MIB));
  }
}
