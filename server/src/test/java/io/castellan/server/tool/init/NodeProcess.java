package io.castellan.server.tool.init;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.Castellan;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A node in a JVM of its own, which reports through the same files as under {@code castellan
 * start}.
 */
final class NodeProcess implements AutoCloseable {
  private final Path work;
  private final Process process;

  NodeProcess(Path parent, List<String> jvmOptions, String... arguments) throws IOException {
    work = Files.createTempDirectory(parent, "work");
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-Dcastellan.readyFile=ready",
                "-Dcastellan.progressFile=" + Files.createFile(work.resolve("progress"))));
    command.addAll(jvmOptions);
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), Castellan.class.getName(), "run"));
    command.addAll(List.of(arguments));
    var builder =
        new ProcessBuilder(command)
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(work.resolve("log").toFile());
    builder.environment().put("CASTELLAN_NODE_REGISTRY", parent.resolve("registry").toString());
    process = builder.start();
  }

  long pid() {
    return process.pid();
  }

  /** Waits until the node is ready, and returns the warnings that the script would print. */
  List<String> awaitReady() throws IOException {
    Await.until(
        "the node's start",
        Duration.ofMinutes(3),
        () -> Files.exists(work.resolve("ready")) || !process.isAlive());
    assertTrue(process.isAlive(), Files.readString(work.resolve("log")));
    return Files.readAllLines(work.resolve("progress")).stream()
        .filter(line -> line.startsWith("warning: "))
        .toList();
  }

  /** Asks Linux for this process's listening TCP ports and its UDP ports. */
  Set<Integer> ports() throws IOException {
    Path proc = Path.of("/proc/" + process.pid());
    Set<String> open = new HashSet<>();
    try (var descriptors = Files.newDirectoryStream(proc.resolve("fd"))) {
      for (Path descriptor : descriptors) {
        try {
          open.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException closedMeanwhile) {
          // A listener would have stayed open.
        }
      }
    }
    Set<Integer> ports = new TreeSet<>();
    try (var tables = Files.newDirectoryStream(proc.resolve("net"), "{tcp,tcp6,udp,udp6}")) {
      for (Path table : tables) {
        for (String line : Files.readAllLines(table)) {
          String[] fields = line.strip().split("\\s+", -1);
          boolean listens = fields[3].equals("0A") || table.toString().contains("udp");
          if (listens && open.contains("socket:[" + fields[9] + "]")) {
            ports.add(Integer.parseInt(fields[1].split(":", -1)[1], 16));
          }
        }
      }
    }
    return ports;
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly().onExit().join();
    System.out.println(Files.readString(work.resolve("log")));
  }
}
