package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * An ext4 file system on a loop device. A copy of its image has only what has reached the device,
 * so mounting the copy in its place loses the page cache, as a power cut does. The kernel releases
 * the devices when the mount namespace ends, even if the process is killed.
 */
final class LoopDisk {
  private final Path mountPoint;
  private final Path image;
  private final Path copy;
  private final Path canary;

  LoopDisk(Path mountPoint, Path image) throws IOException, InterruptedException {
    this.mountPoint = Files.createDirectories(mountPoint);
    this.image = image;
    this.copy = Path.of(image + ".copy");
    this.canary = mountPoint.resolve("canary");
    run("truncate", "--size=1G", image);
    run("mkfs.ext4", "-q", "-N", "8192", "-J", "size=4", "-E", "lazy_itable_init=0", image);
    run("mount", "-o", "loop", image, mountPoint);
  }

  /** Writes everything back, as the kernel does within a minute. */
  void sync() throws IOException, InterruptedException {
    run("sync", "--file-system", mountPoint);
  }

  /** Writes back the names of files without their data, as any program's fsync does. */
  void commitJournal() throws IOException, InterruptedException {
    run("sync", Files.createTempFile(mountPoint, "bystander", ""));
  }

  /** Takes all free space without writing it, and returns the file that has it. */
  Path fill() throws IOException, InterruptedException {
    Path filler = mountPoint.resolve("filler");
    run("sh", "-c", "fallocate --length=1G \"$0\"; ! cat /dev/zero >>\"$0\"", filler);
    return filler;
  }

  /** Copies the device at one instant. What is written from now on is lost too. */
  void cutPower() throws IOException, InterruptedException {
    Path device = Path.of(run("findmnt", "--noheadings", "--output=SOURCE", mountPoint));
    Path counters = Path.of("/sys/block").resolve(device.getFileName()).resolve("stat");
    Files.writeString(canary, "unsynced", StandardOpenOption.CREATE_NEW);
    Await.strictly(
        "a copy during which the device is idle",
        () -> {
          String before = Files.readString(counters);
          run("cp", "--sparse=always", image, copy);
          String inFlight = before.strip().split(" +", -1)[8];
          return inFlight.equals("0") && before.equals(Files.readString(counters));
        });
  }

  /**
   * Mounts the copy, and returns false if the kernel happened to write everything back before it.
   */
  boolean powerOn() throws IOException, InterruptedException {
    run("umount", "--lazy", mountPoint);
    Files.move(copy, image, StandardCopyOption.REPLACE_EXISTING);
    run("mount", "-o", "loop", image, mountPoint);
    boolean lostPages = Files.notExists(canary) || Files.size(canary) == 0;
    Files.deleteIfExists(canary);
    return lostPages;
  }

  private static String run(Object... command) throws IOException, InterruptedException {
    List<String> words = Stream.of(command).map(Object::toString).toList();
    Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertEquals(0, process.waitFor(), words + ": " + output);
    return output;
  }
}
