package io.castellan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFileTest {
  @TempDir Path directory;

  private Path save(String key, @Nullable Object value) {
    StateFile state = StateFile.read(directory);
    state.set(key, value);
    state.save();
    return state.path();
  }

  @Test
  void aWriterKeepsTheFieldsThatItDoesNotKnow() {
    assertFalse(Files.exists(save("absent", null)));
    save("later.a", "x=y crc32c=1 ");
    save("zxid", "0x10");
    save("gone", 1);
    save("gone", null);
    StateFile state = StateFile.read(directory);
    assertEquals(Map.of("a", "x=y crc32c=1 "), state.section("later."));
    assertEquals(16, state.getLong("zxid", -1));
    assertEquals(-1, state.getLong("gone", -1));
  }

  @Test
  void everyFlippedBitAndEveryTruncationIsNoticed() throws Exception {
    Path file = save("offset", 1234);
    BitFlips.forEach(
        file, Integer.MAX_VALUE, bit -> assertTrue(StateFile.read(directory).wasDamaged(), bit));
    String text = Files.readString(file);
    for (int length = 0; length < text.length(); length++) {
      Files.writeString(file, text.substring(0, length));
      assertTrue(StateFile.read(directory).wasDamaged());
      assertNull(StateFile.read(directory).get("offset"));
    }
  }

  @Test
  void aLaterVersionIsRefused() throws IOException {
    Files.writeString(directory.resolve(StateFile.NAME), TextChecksum.append("version=2\n"));
    assertThrows(StorageException.class, () -> StateFile.read(directory));
  }

  @Test
  void aFullDiskTakesWhatFitsInTheOldFile() throws IOException {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.exists(full));
    Path temporary = Path.of(save("key", "a long value") + CheckpointFile.TEMPORARY_SUFFIX);
    Files.createSymbolicLink(temporary, full);
    save("key", "short");
    assertThrows(StorageException.class, () -> save("key", "long".repeat(2000)));
    assertEquals("short", StateFile.read(directory).get("key"));
    Files.delete(temporary);
  }
}
