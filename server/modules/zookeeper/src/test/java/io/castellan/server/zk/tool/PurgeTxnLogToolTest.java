package io.castellan.server.zk.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.zookeeper.server.PurgeTxnLog;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the purge tool and Apache ZooKeeper's PurgeTxnLog on identical directories, and compares the
 * results.
 */
class PurgeTxnLogToolTest {
  @TempDir Path directory;

  @Test
  void deletesSameFilesAsApache() throws Exception {
    for (boolean separate : new boolean[] {false, true}) {
      Path apache = fill("apache" + separate, separate);
      Path castellan = fill("castellan" + separate, separate);
      String logs = separate ? "log" : "data";
      String expected =
          ApacheZkToolOutputCapture.of(() ->
              PurgeTxnLog.purge(apache.resolve(logs).toFile(), apache.resolve("data").toFile(), 3));
      CapturedToolOutput output =
          separate
              ? run(
                  0,
                  castellan.resolve("log").toString(),
                  castellan.resolve("data").toString(),
                  "-n",
                  "3")
              : run(0, castellan.resolve("data").toString(), "-n", "3");
      assertEquals(files(apache), files(castellan));
      assertEquals(lines(expected, apache), lines(output.out(), castellan));
      assertTrue(lines(output.out(), castellan).size() == 5, output.out());
      assertEquals(
          "",
          run(0, castellan.resolve(logs).toString(), "-n", "3").out(),
          "a second run deletes nothing");
    }
  }

  @Test
  void reportsInvalidArguments() {
    String existingDir = directory.toString();
    assertTrue(run(1, existingDir, "-n", "2").err().startsWith("count should be greater than"));
    assertTrue(
        run(1, existingDir, "-n", "x").err().startsWith("'x' can not be parsed to integer."));
    assertTrue(run(1, "/none", "-n", "3").err().startsWith("Path '/none' does not exist."));
    for (List<String> invalidArguments :
        List.of(List.<String>of(), List.of(existingDir, "3"), List.of("a", "b", "c", "-n", "3"))) {
      assertTrue(run(1, invalidArguments.toArray(new String[0])).err().startsWith("Usage:"));
    }
    assertTrue(run(0, "--help").out().startsWith("Usage:"));
    assertEquals(
        "", run(0, existingDir, "-n", "3").out(), "an unused directory has nothing to purge");
  }

  private static CapturedToolOutput run(int exitCode, String... arguments) {
    CapturedToolOutput output = new CapturedToolOutput();
    assertEquals(
        exitCode, PurgeTxnLogTool.run(List.of(arguments), output.out, output.err), output.err());
    return output;
  }

  private Path fill(String name, boolean separate) throws IOException {
    Path top = directory.resolve(name);
    Path snapshots = Files.createDirectories(top.resolve("data/version-2"));
    Path logs = separate ? Files.createDirectories(top.resolve("log/version-2")) : snapshots;
    for (String snapshot : List.of("0", "2", "5", "b")) {
      Files.write(
          snapshots.resolve("snapshot." + snapshot), new byte[] {1, 2, 3, 4, 5, 0, 0, 0, 1, '/'});
    }
    Files.write(
        snapshots.resolve("snapshot.8.gz"),
        new byte[] {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 1});
    Files.write(
        snapshots.resolve("snapshot.e.snappy"),
        "\u0082SNAPPY\0abcdef".getBytes(StandardCharsets.ISO_8859_1));
    // Simulate an empty snapshot file left behind by a crash.
    Files.createFile(snapshots.resolve("snapshot.f"));
    Files.writeString(snapshots.resolve("snapshot.10"), "and this, which has begun");
    for (String log : List.of("1", "4", "7", "a", "d")) {
      Files.createFile(logs.resolve("log." + log));
    }
    Files.createFile(snapshots.resolve("currentEpoch"));
    return top;
  }

  private static List<String> files(Path top) throws IOException {
    try (Stream<Path> files = Files.walk(top)) {
      return files.map(file -> top.relativize(file).toString()).sorted().toList();
    }
  }

  /**
   * Returns the lines of the purge tool's output that report a removed file, without their
   * timestamps.
   */
  private static Set<String> lines(String output, Path top) {
    return output
        .lines()
        .filter(line -> line.startsWith("Removing")) // skip Apache ZooKeeper's log lines
        .map(line -> line.replace(top.toString(), "").replaceAll("file: .*\t", "file: "))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void keepsOnlyTheNewestCopiesOfReplacedTrees() throws Exception {
    Path files = Files.createDirectory(directory.resolve("version-2"));
    for (int serial = 1; serial <= 4; serial++) {
      Files.createFile(files.resolve("discarded-" + serial + "-snapshot.9"));
    }
    run(0, directory.toString(), "-n", "3");
    assertEquals(
        List.of(false, true),
        Stream.of(1, 2)
            .map(serial -> Files.exists(files.resolve("discarded-" + serial + "-snapshot.9")))
            .toList());
  }
}
