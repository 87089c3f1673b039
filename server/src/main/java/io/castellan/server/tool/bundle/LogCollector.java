package io.castellan.server.tool.bundle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.amqp.config.AmqpConfig;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds log files, and adds their ends to a bundle. */
final class LogCollector {
  private static final int MAX_FILES = 20;

  /** Leaves out Kafka's segments and the JVM's crash reports, which hold records and memory. */
  private static final Pattern LOG_NAME =
      Pattern.compile("(?!\\d{20}|hs_err).*\\.(log|out)(\\.[\\d.-]+)?");

  private final BundleArchive archive;
  private final int maxFileBytes;

  LogCollector(BundleArchive archive, int maxFileBytes) {
    this.archive = archive;
    this.maxFileBytes = maxFileBytes;
  }

  /** Adds a node's logs, and returns whether it has any. */
  boolean addNode(NodeSettings settings) throws IOException, InterruptedException {
    String prefix = settings.node().name() + "/logs/";
    List<Path> files = requireNonNullElse(archive.attempt(prefix, () -> find(settings)), List.of());
    addFiles(prefix, files);
    String unit = archive.attempt(prefix + "journal.log", () -> systemdUnit(settings));
    if (unit == null || unit.isEmpty()) {
      return !files.isEmpty();
    }
    archive.add(prefix + "journal.log", () -> journal(unit));
    return true;
  }

  /** Adds a file, the logs of a directory, or for {@code -} the input. */
  void addNamed(Path path, InputStream input) throws IOException, InterruptedException {
    if (path.toString().equals("-")) {
      archive.add("logs/input.log", () -> tail(input, false));
      return;
    }
    List<Path> files = Files.isDirectory(path) ? list(path, "") : List.of(path);
    if (files.isEmpty()) {
      archive.missing("logs", path + " has no readable *.log or *.out");
    }
    addFiles("logs/", files);
  }

  private void addFiles(String prefix, List<Path> files) throws IOException, InterruptedException {
    long budget = 3L * maxFileBytes;
    int added = 0;
    List<Path> newestFirst =
        files.stream()
            .map(file -> Map.entry(file, -file.toFile().lastModified()))
            .sorted(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .toList();
    for (Path file : newestFirst) {
      long bytes = Math.min(file.toFile().length(), maxFileBytes);
      if (bytes <= budget && added < MAX_FILES) {
        budget -= bytes;
        added++;
        archive.add(prefix + file.getFileName(), () -> tail(file));
      }
    }
    if (added < files.size()) {
      archive.note(prefix + " has only the newest " + added + " of " + files.size() + " files");
    }
  }

  private static List<Path> find(NodeSettings settings) throws IOException {
    LocalNode node = settings.node();
    List<Path> files = new ArrayList<>();
    Path log = settings.path("castellan.log.file");
    if (log != null) {
      files.addAll(
          list(log.resolveSibling(""), String.valueOf(log.getFileName()).replaceFirst("log$", "")));
    }
    Stream.of("kafka.logs.dir", "zookeeper.log.dir")
        .flatMap(key -> Stream.ofNullable(settings.path(key)))
        .forEach(directory -> files.addAll(list(directory, "")));
    Long pid = node.pid();
    if (pid != null) {
      Stream.of("fd/1", "fd/2")
          .map(LocalNode.proc(pid)::resolve)
          .filter(Files::isRegularFile)
          .forEach(files::add);
    } else {
      settings
          .configDirectories()
          .forEach(directory -> files.addAll(list(directory, "castellan.")));
      Stream.of("LOG_DIR", "ZOO_LOG_DIR")
          .flatMap(name -> Stream.ofNullable(node.environment().get(name)))
          .forEach(directory -> files.addAll(list(node.directory().resolve(directory), "")));
      AmqpConfig amqp = settings.amqp();
      Path installation = settings.path("castellan.sample.dir");
      if (node.isAmqpOnly()) {
        files.addAll(
            list(
                Path.of(node.environment().getOrDefault("RABBITMQ_LOG_BASE", "/var/log/rabbitmq")),
                amqp == null ? "" : amqp.nodeName()));
      } else if (files.isEmpty() && installation != null) {
        files.addAll(list(installation.resolve("logs"), ""));
      }
    }
    Set<Path> distinct = new LinkedHashSet<>();
    for (Path file : files) {
      try {
        distinct.add(file.toRealPath());
      } catch (NoSuchFileException deletedButOpen) {
        distinct.add(file);
      }
    }
    return List.copyOf(distinct);
  }

  private static List<Path> list(Path directory, String prefix) {
    return Stream.ofNullable(directory.toFile().list())
        .flatMap(Stream::of)
        .filter(name -> name.startsWith(prefix) && LOG_NAME.matcher(name).matches())
        .map(directory::resolve)
        .filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
        .toList();
  }

  /** Returns the unit whose journal has the node's output, or an empty string. */
  private static String systemdUnit(NodeSettings settings) throws IOException {
    LocalNode node = settings.node();
    Long pid = node.pid();
    if (pid == null) {
      return node.arguments().stream().anyMatch(argument -> argument.startsWith("/etc/castellan/"))
          ? "castellan*"
          : "";
    } else if (!node.environment().containsKey("JOURNAL_STREAM")
        || settings.path("castellan.log.file") != null) {
      return "";
    }
    Matcher unit =
        Pattern.compile("(?m)/system\\.slice/(?:.*/)?([^/]+\\.service)$")
            .matcher(Files.readString(LocalNode.proc(pid).resolve("cgroup")));
    return unit.find() ? unit.group(1) : "";
  }

  private String journal(String unit) throws IOException {
    Process journal =
        new ProcessBuilder("journalctl", "--quiet", "--no-pager", "--lines=50000", "--unit=" + unit)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      String text = tail(journal.getInputStream(), false);
      if (text.isBlank()) {
        throw new IOException("journalctl shows nothing of " + unit + ". Run this as root");
      }
      return text;
    } finally {
      journal.destroy();
    }
  }

  private String tail(Path file) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      in.mark(Long.BYTES);
      if (new String(in.readNBytes(Long.BYTES), UTF_8).contains("\0")) {
        throw new IOException(file + " is not a text file");
      }
      in.reset();
      long skipped = Math.max(0, Files.size(file) - maxFileBytes);
      in.skipNBytes(skipped);
      return tail(in, skipped > 0);
    }
  }

  private String tail(InputStream in, boolean startsMidway) throws IOException {
    byte[] kept = in.readNBytes(maxFileBytes);
    boolean isCut = startsMidway;
    for (int read = kept.length; read == maxFileBytes; ) {
      byte[] more = in.readNBytes(maxFileBytes);
      read = more.length;
      System.arraycopy(kept, read, kept, 0, kept.length - read);
      System.arraycopy(more, 0, kept, kept.length - read, read);
      isCut |= read > 0;
    }
    String text = new String(kept, UTF_8);
    // The rest of a line may be the rest of a secret.
    return Redactor.hideLikely(
        isCut ? text.replaceFirst("[^\\n]*", "[earlier lines are left out]") : text);
  }
}
