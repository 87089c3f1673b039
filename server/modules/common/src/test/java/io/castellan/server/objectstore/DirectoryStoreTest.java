package io.castellan.server.objectstore;

import static io.castellan.server.objectstore.UploadThrottle.NONE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What is particular to the directory; compat-tests has the contract of all stores. */
class DirectoryStoreTest {
  private static final byte[] BYTES = {1, 2, 3};

  @TempDir Path parent;
  private Path root;
  private DirectoryStore store;

  @BeforeEach
  void open() throws IOException {
    root = Files.createDirectory(parent.resolve("store"));
    store = new DirectoryStore(root);
  }

  @Test
  void keyIsThePathAndEmptyDirectoriesGoAway() throws IOException {
    store.put("t/0/a.log", BYTES, NONE);
    store.put("t/1/a.log", BYTES, NONE);
    assertArrayEquals(BYTES, Files.readAllBytes(root.resolve("t/0/a.log")));

    store.delete(List.of("t/0/a.log"));
    assertEquals(List.of("t", "t/1", "t/1/a.log"), tree());
    store.delete(List.of("t/1/a.log"));
    assertEquals(List.of(), tree());
  }

  @Test
  void fileOfACrashedUploadIsAnUnfinishedUpload() throws IOException {
    Files.createDirectories(root.resolve("t/0"));
    Files.write(root.resolve("t/0/a.log." + UUID.randomUUID() + ".upload"), BYTES);

    assertEquals(List.of(), store.list(""));
    assertEquals(List.of("t/0/a.log"), store.listUploads(""));
    assertEquals(1, store.abortUploads("t/0/a.log"));
    assertEquals(List.of(), tree());
  }

  @Test
  void keysCannotLeaveTheRoot() throws IOException {
    Path outside = Files.write(parent.resolve("outside"), BYTES);
    for (String key : List.of("../outside", "a/../../outside", outside.toString())) {
      assertFails("not a path below the root", () -> store.put(key, new byte[0], NONE));
      assertFails("not a path below the root", () -> store.get(key, 9));
      assertFails("not a path below the root", () -> store.delete(List.of(key)));
      assertFails("not a path below the root", () -> store.list(key));
    }
    assertArrayEquals(BYTES, Files.readAllBytes(outside));
  }

  @Test
  void missingOrUnmountedRootIsAnOutage() throws IOException {
    store.put("a/b", BYTES, NONE);
    Path away = Files.move(root, parent.resolve("away"));
    assertOutage("the directory does not exist");
    assertFalse(Files.exists(root));

    Files.createDirectory(root);
    assertOutage("an empty directory has taken its place");

    // A file system that is mounted again may have another identity.
    Files.move(away.resolve("a"), root.resolve("a"));
    assertArrayEquals(BYTES, store.get("a/b", 9));
  }

  @Test
  void closeEndsAnUploadAndKeepsTheOldObject() throws IOException {
    store.put("a", BYTES, NONE);

    assertFails("the store is closed", () -> store.put("a", new byte[9], bytes -> store.close()));

    assertEquals(List.of("a"), tree());
    assertArrayEquals(BYTES, Files.readAllBytes(root.resolve("a")));
  }

  @Test
  void uploadFailsIfItsFileDoesNotHaveTheBytes() {
    UploadThrottle replaceFile =
        bytes -> {
          Path temporary = root.resolve(tree().get(0));
          Files.delete(temporary);
          Files.createFile(temporary);
        };
    assertFails("0 bytes instead of 3", () -> store.put("a", BYTES, replaceFile));
  }

  private void assertOutage(String cause) {
    assertFails(root + ": " + cause, () -> store.get("a/b", 9));
    assertFails(cause, () -> store.put("a/c", BYTES, NONE));
    assertFails(cause, () -> store.delete(List.of("a/b")));
    assertFails(cause, () -> store.list("a/"));
    assertFails(cause, () -> store.abortUploads("a/"));
  }

  private static void assertFails(String cause, Executable call) {
    IOException failure = assertThrows(IOException.class, call);
    assertFalse(failure instanceof MissingObjectException);
    assertTrue(String.valueOf(failure.getMessage()).contains(cause), failure.getMessage());
  }

  private List<String> tree() throws IOException {
    try (Stream<Path> paths = Files.walk(root)) {
      return paths.skip(1).map(path -> root.relativize(path).toString()).sorted().toList();
    }
  }
}
