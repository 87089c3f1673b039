package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.Recordings.Mode;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordingsTest {
  @TempDir Path directory;

  @Test
  void replayNeedsARecordingAndNeverAsksTheOriginal() throws Exception {
    Path file = directory.resolve("kafka/a.txt");
    assertThrows(AssertionError.class, () -> Recordings.text(Mode.REPLAY, file, () -> "live"));
    Recordings.text(Mode.RECORD, file, () -> "recorded");
    assertEquals("recorded", Recordings.text(Mode.REPLAY, file, () -> "live"));
  }

  @Test
  void fullMatrixFailsOnAnOutdatedRecordingAndWritesNone() throws Exception {
    Path file = directory.resolve("a.txt");
    assertEquals("a", Recordings.text(Mode.VERIFY, file, () -> "a"));
    assertFalse(Files.exists(file));

    Files.writeString(file, "a\nb");
    assertEquals("a\nb", Recordings.text(Mode.VERIFY, file, () -> "a\nb"));
    AssertionError outdated =
        assertThrows(AssertionError.class, () -> Recordings.text(Mode.VERIFY, file, () -> "a"));
    assertTrue(outdated.toString().endsWith("Line 2 was: b\nIt is now: (end)"), outdated::toString);
    assertEquals("a\nb", Files.readString(file));
  }
}
