package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZabEpochFilesTest {
  private static final long ZXID_OF_7 = 0x7_0000_0003L;

  @TempDir Path directory;

  @Test
  void derivesMissingEpochFilesFromLastZxid() throws IOException {
    assertEquals(new ZabEpochFiles.Epochs(7, 7), recover(ZXID_OF_7));
    assertEquals("7", Files.readString(directory.resolve("currentEpoch")));
    assertEquals("7", Files.readString(directory.resolve("acceptedEpoch")));
    assertEquals(new ZabEpochFiles.Epochs(7, 7), recover(ZXID_OF_7));
  }

  @Test
  void writesNoEpochFilesWhenServerHasNoData() throws IOException {
    assertEquals(new ZabEpochFiles.Epochs(0, 0), recover(-1));
    try (Stream<Path> files = Files.list(directory)) {
      assertEquals(0, files.count());
    }
  }

  @Test
  void parsesEpochFilesWithSurroundingWhitespace() throws IOException {
    write("currentEpoch", "8\n");
    write("acceptedEpoch", " 9 ");
    assertEquals(new ZabEpochFiles.Epochs(9, 8), recover(ZXID_OF_7));
  }

  @Test
  void completesEpochUpdateInterruptedByCrash() throws IOException {
    write("currentEpoch", "6");
    write("acceptedEpoch", "6");
    assertTrue(
        recoveryError().contains("currentEpoch: currentEpoch 6 is lower than epoch 7"),
        recoveryError());

    write("currentEpoch.tmp", "6");
    assertTrue(
        recoveryError().contains("is lower than epoch 7"),
        "a stale temporary file does not explain the mismatch");
    write("currentEpoch.tmp", "7");
    write("acceptedEpoch", "7");
    assertEquals(new ZabEpochFiles.Epochs(7, 7), recover(ZXID_OF_7));
    assertEquals("7", Files.readString(directory.resolve("currentEpoch")));

    write("currentEpoch", "6");
    Files.deleteIfExists(directory.resolve("currentEpoch.tmp"));
    Path marker = write("updatingEpoch", "");
    assertEquals(new ZabEpochFiles.Epochs(7, 7), recover(ZXID_OF_7));
    assertFalse(Files.exists(marker));
  }

  @Test
  void recoveryRaisesCurrentEpochToEpochOfLastZxid() throws IOException {
    write("currentEpoch", "5");
    write("acceptedEpoch", "9");
    assertEquals(
        new ZabEpochFiles.Epochs(9, 7),
        recover(ZXID_OF_7),
        "currentEpoch follows the log, not acceptedEpoch");
    assertEquals("7", Files.readString(directory.resolve("currentEpoch")));
  }

  @Test
  void raisesAnAcceptedEpochThatWasCopiedBeforeCurrentEpoch() throws IOException {
    write("currentEpoch", "8");
    write("acceptedEpoch", "7");
    assertEquals(new ZabEpochFiles.Epochs(8, 8), recover(ZXID_OF_7));
    assertEquals("8", Files.readString(directory.resolve("acceptedEpoch")));
  }

  @Test
  void rejectsNonNumericEpochFile() throws IOException {
    write("currentEpoch", "seven");
    assertTrue(
        recoveryError().contains("currentEpoch: the epoch \"seven\" is not a number"),
        recoveryError());
  }

  @Test
  void recoveryRebuildsEpochFilesThatAreEmptyOrZeroFilled() throws IOException {
    for (String damage : List.of("", "\0")) {
      write("currentEpoch", damage);
      write("acceptedEpoch", "9");
      assertEquals(new ZabEpochFiles.Epochs(9, 7), recover(ZXID_OF_7));
      assertEquals("7", Files.readString(directory.resolve("currentEpoch")));

      write("currentEpoch", "8");
      write("acceptedEpoch", damage);
      write("acceptedEpoch.tmp", damage);
      assertEquals(new ZabEpochFiles.Epochs(8, 8), recover(ZXID_OF_7));
      assertEquals("8", Files.readString(directory.resolve("acceptedEpoch")));

      write("acceptedEpoch", damage);
      write("acceptedEpoch.tmp", "10");
      assertEquals(new ZabEpochFiles.Epochs(10, 8), recover(ZXID_OF_7));
    }
  }

  private ZabEpochFiles.Epochs recover(long lastZxid) {
    return new ZabEpochFiles(new ZkDataDirLayout(directory, directory), () -> {})
        .recover(lastZxid, false);
  }

  private String recoveryError() {
    return String.valueOf(
        assertThrows(StorageException.class, () -> recover(ZXID_OF_7)).getMessage());
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }
}
