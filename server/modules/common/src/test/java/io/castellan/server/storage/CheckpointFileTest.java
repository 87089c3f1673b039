package io.castellan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckpointFileTest {
  @TempDir Path directory;

  @Test
  void writeReplacesEntireFileContents() {
    CheckpointFile checkpoint = new CheckpointFile(directory.resolve("epoch"));
    assertNull(checkpoint.read());
    checkpoint.write("a long first text");
    checkpoint.write("7");
    assertEquals("7", checkpoint.read());
    assertNull(checkpoint.readTemporary());
  }

  @Test
  void failedWriteLeavesPreviousFileContentsIntact() throws Exception {
    CheckpointFile checkpoint = new CheckpointFile(directory.resolve("epoch"));
    checkpoint.write("1");
    Files.createDirectory(directory.resolve("epoch.tmp"));
    StorageException e = assertThrows(StorageException.class, () -> checkpoint.write("2"));
    assertTrue(e.toString().contains("epoch.tmp"), e.toString());
    assertEquals("1", checkpoint.read());
  }

  @Test
  void directoryLockIsExclusive() {
    DirectoryLock held = DirectoryLock.acquire(directory, ".lock");
    StorageException e =
        assertThrows(StorageException.class, () -> DirectoryLock.acquire(directory, ".lock"));
    assertEquals(
        directory
            + ": directory is in use: another process holds .lock. Stop that process or configure"
            + " another directory",
        e.getMessage());
    held.close();
    DirectoryLock.acquire(directory, ".lock").close();
  }

  @Test
  void createDirectoryAndDeleteFileAreIdempotent() throws Exception {
    Path nested = directory.resolve("a").resolve("b");
    DurableFileOps.createDirectory(nested);
    DurableFileOps.createDirectory(nested);
    Path file = Files.writeString(nested.resolve("f"), "x");
    assertTrue(DurableFileOps.delete(file));
    assertFalse(DurableFileOps.delete(file));
  }
}
