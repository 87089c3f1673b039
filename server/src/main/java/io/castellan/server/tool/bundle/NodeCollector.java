package io.castellan.server.tool.bundle;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.tool.inspect.InspectCommand;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Adds what a node's process and data directories show. */
final class NodeCollector {
  private static final int MAX_LISTED_FILES = 20_000;

  private NodeCollector() {}

  static void addProcess(BundleArchive archive, String name, long pid)
      throws IOException, InterruptedException {
    if (Files.exists(LocalNode.proc(pid))) {
      archive.add(name + "/process.txt", () -> kernelView(LocalNode.proc(pid)));
    }
    String threads =
        archive.attempt(name + "/threads-1.txt", () -> JvmAttach.run(pid, "Thread.print"));
    if (threads != null) {
      archive.write(name + "/threads-1.txt", threads);
      archive.add(
          name + "/java.txt", () -> JvmAttach.run(pid, "VM.version\nVM.uptime\nGC.heap_info"));
      TimeUnit.SECONDS.sleep(1); // Two dumps tell a stuck thread from a busy one.
      archive.add(name + "/threads-2.txt", () -> JvmAttach.run(pid, "Thread.print"));
    }
  }

  /** This is known even of a JVM that does not answer. */
  private static String kernelView(Path proc) throws IOException {
    StringBuilder text =
        new StringBuilder(
            Files.readString(proc.resolve("status"))
                + "\n"
                + Files.readString(proc.resolve("limits")));
    text.append("\nThreads, their states, and where they wait in the kernel:\n");
    try (Stream<Path> tasks = Files.list(proc.resolve("task"))) {
      for (Path task : tasks.toList()) {
        try {
          String stat = Files.readString(task.resolve("stat"));
          text.append(stat, 0, stat.lastIndexOf(')') + 4)
              .append(Files.readString(task.resolve("wchan")));
        } catch (IOException ended) {
          text.append('?');
        }
        text.append('\n');
      }
    }
    return text.toString();
  }

  static void addDirectories(BundleArchive archive, NodeSettings settings)
      throws IOException, InterruptedException {
    String name = settings.node().name();
    List<List<Path>> groups =
        requireNonNullElse(archive.attempt(name + "/data", settings::dataDirectories), List.of());
    for (int i = 0; i < groups.size(); i++) {
      List<Path> directories = groups.get(i);
      archive.add(name + "/inspect-" + (i + 1) + ".txt", () -> inspect(directories));
    }
  }

  private static String inspect(List<Path> directories) throws IOException {
    List<String> lines = new ArrayList<>();
    InspectCommand.run(
        Stream.concat(Stream.of("inspect"), directories.stream().map(Path::toString)).toList(),
        Map.of(),
        Map.of(),
        lines::add);
    for (Path directory : new LinkedHashSet<>(directories)) {
      File root = directory.toFile();
      if (root.exists() && !root.canRead()) {
        throw new AccessDeniedException(root.toString());
      }
      lines.add(
          "\n"
              + root
              + ": "
              + root.getUsableSpace()
              + " of "
              + root.getTotalSpace()
              + " bytes are free");
      list(root, lines);
    }
    if (lines.size() >= MAX_LISTED_FILES) {
      lines.add("[further files are left out]");
    }
    return String.join("\n", lines) + "\n";
  }

  /** Unlike {@link Files#walk}, this goes on when the server deletes a file. */
  private static void list(File directory, List<String> lines) {
    for (File file :
        Stream.ofNullable(directory.listFiles()).flatMap(Stream::of).sorted().toList()) {
      if (lines.size() >= MAX_LISTED_FILES) {
        return;
      } else if (Files.isDirectory(file.toPath(), LinkOption.NOFOLLOW_LINKS)) {
        list(file, lines);
      } else {
        lines.add(Instant.ofEpochMilli(file.lastModified()) + "\t" + file.length() + "\t" + file);
      }
    }
  }
}
