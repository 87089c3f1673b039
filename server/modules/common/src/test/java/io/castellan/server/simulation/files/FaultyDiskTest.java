package io.castellan.server.simulation.files;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FaultyDiskTest {
  @TempDir Path real;
  @TempDir Path scratch;

  private FaultyDisk disk() throws IOException {
    return FaultyDisk.over(real);
  }

  private static void fsyncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private Path createTargetDirectory(String name) throws IOException {
    return Files.createDirectory(scratch.resolve(name));
  }

  private static Set<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return new TreeSet<>(files.map(file -> file.getFileName().toString()).toList());
    }
  }

  @Test
  void fileOperationsWorkNormallyWhenNoFaultIsInjected() throws IOException {
    Path root = disk().root();
    Path directory = Files.createDirectories(root.resolve("a/b"));
    Files.writeString(directory.resolve("file"), "one\ntwo\n");
    Files.move(directory.resolve("file"), directory.resolve("other"));
    assertEquals(List.of("one", "two"), Files.readAllLines(root.resolve("a/b/other")));
    assertEquals("one\ntwo\n", Files.readString(real.resolve("a/b/other")));
    try (Stream<Path> listed = Files.list(directory)) {
      assertEquals(List.of(directory.resolve("other")), listed.toList());
    }
    assertEquals(root, requireNonNull(directory.getParent()).getParent());
    assertTrue(Files.deleteIfExists(directory.resolve("other")));
    assertThrows(NoSuchFileException.class, () -> Files.size(directory.resolve("other")));
  }

  @Test
  void powerLossKeepsFsyncedContent() throws IOException {
    FaultyDisk disk = disk();
    Path file = disk.root().resolve("log");
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap("forced".getBytes(StandardCharsets.UTF_8)));
      channel.force(false);
      fsyncDirectory(disk.root());
      channel.write(ByteBuffer.wrap(" and not".getBytes(StandardCharsets.UTF_8)));
    }
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    Path killed = createTargetDirectory("killed");
    replay.afterKill(killed);
    assertEquals("forced and not", Files.readString(killed.resolve("log")));
    Path afterPowerLoss = createTargetDirectory("cut");
    replay.afterPowerLoss(afterPowerLoss);
    assertEquals("forced", Files.readString(afterPowerLoss.resolve("log")));
    for (long seed = 0; seed < 50; seed++) {
      Path torn = createTargetDirectory("torn-" + seed);
      replay.afterPowerLoss(seed, torn);
      assertTrue(Files.readString(torn.resolve("log")).startsWith("forced"), "seed " + seed);
    }
  }

  @Test
  void powerLossRevertsRenameWithoutDirectoryFsync() throws IOException {
    FaultyDisk disk = disk();
    Files.writeString(disk.root().resolve("old"), "content");
    fsyncDirectory(disk.root());
    int before = disk.journal().now();
    Files.move(
        disk.root().resolve("old"), disk.root().resolve("new"), StandardCopyOption.ATOMIC_MOVE);
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    assertTrue(replay.end() > before);
    Path afterPowerLoss = createTargetDirectory("cut");
    replay.afterPowerLoss(afterPowerLoss);
    assertEquals(new TreeSet<>(List.of("old")), names(afterPowerLoss));
    for (long seed = 0; seed < 50; seed++) {
      Path torn = createTargetDirectory("torn-" + seed);
      replay.afterPowerLoss(seed, torn);
      assertEquals(1, names(torn).size(), "a rename must be atomic, seed " + seed);
    }
    fsyncDirectory(disk.root());
    replay = new PostCrashDiskStateGenerator(disk.journal());
    replay.advanceTo(replay.end());
    Path after = createTargetDirectory("after");
    replay.afterPowerLoss(after);
    assertEquals(new TreeSet<>(List.of("new")), names(after));
  }

  @Test
  void failsNthMatchingOperation() throws IOException {
    FaultyDisk disk = disk();
    disk.failNth(2, SimulatedFileOperation.of(Kind.WRITE, ".log"), FaultyDisk.INPUT_OUTPUT_ERROR);
    Path file = disk.root().resolve("0.log");
    Files.writeString(file, "one");
    Files.writeString(disk.root().resolve("0.index"), "of no concern");
    IOException failed = assertThrows(IOException.class, () -> Files.writeString(file, "two"));
    assertEquals(FaultyDisk.INPUT_OUTPUT_ERROR, failed.getMessage());
    Files.writeString(file, "three");
    assertEquals(3, disk.count(SimulatedFileOperation.of(Kind.WRITE, ".log")));
  }

  @Test
  void failsWritesWhenFullUntilSpaceIsFreed() throws IOException {
    FaultyDisk disk = disk();
    Path file = disk.root().resolve("file");
    disk.setFreeSpace(4);
    IOException failed = assertThrows(IOException.class, () -> Files.writeString(file, "123456"));
    assertEquals(FaultyDisk.NO_SPACE, failed.getMessage());
    assertEquals("1234", Files.readString(file));
    Files.delete(file);
    Files.writeString(file, "1234");
    assertFalse(disk.operations().isEmpty());
  }

  @Test
  void simulatedPowerLossRestoresOriginalContentOfPreexistingFile() throws IOException {
    Files.createDirectory(real.resolve("d"));
    Files.writeString(real.resolve("d/file"), "before");
    FaultyDisk disk = disk();
    Files.writeString(disk.root().resolve("d/file"), "after");
    PostCrashDiskStateGenerator replay = new PostCrashDiskStateGenerator(disk.journal());
    Path afterPowerLoss = createTargetDirectory("cut");
    replay.afterPowerLoss(afterPowerLoss);
    assertEquals("before", Files.readString(afterPowerLoss.resolve("d/file")));
  }
}
