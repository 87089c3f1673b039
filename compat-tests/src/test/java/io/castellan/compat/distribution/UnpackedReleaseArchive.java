package io.castellan.compat.distribution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * An unpacked copy of the release archive. Its directory name deliberately contains a space.
 * Closing this object kills any servers that were started from it.
 */
final class UnpackedReleaseArchive implements AutoCloseable {
  /**
   * The timeout for one command. A client tool downloads its jars on first use. The class archiver
   * works in one thread, which gets a fraction of a core beside the other tests.
   */
  private static final int COMMAND_TIMEOUT_SECONDS = 500;

  /** Kafka's servers and tools do too little here to repay the optimizing compiler. */
  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          "JAVA_HOME",
          System.getProperty("java.home"),
          "KAFKA_JVM_PERFORMANCE_OPTS",
          String.join(" ", JavaCommandBuilder.QUICK_START));

  private final Path archive;
  private final Path scratch;
  private final Path home;

  /**
   * Unpacks the release archive into a subdirectory of the given directory. Skips or fails the test
   * if the archive has not been built.
   */
  UnpackedReleaseArchive(Path directory) throws Exception {
    Path target = CastellanLauncher.home().resolve("server/target");
    List<Path> archives = list(target, "castellan-*.tar.gz");
    ThirdParty.require(!archives.isEmpty(), "there is no release archive; mvn verify builds it");
    archive =
        archives.stream().max(Comparator.comparingLong(file -> file.toFile().lastModified())).get();
    scratch = directory.toRealPath();
    Path parent = Files.createDirectory(scratch.resolve("unpacked here"));
    execute(parent, "", List.of("tar", "xzf", archive.toString()));
    home = parent.resolve(String.valueOf(archive.getFileName()).replace(".tar.gz", ""));
    assertEquals(List.of(home), list(parent, "*"), "the archive has one top directory");
  }

  Path file() {
    return archive;
  }

  Path home() {
    return home;
  }

  /** Keeps the servers from creating their class archives, by recording failed attempts. */
  void skipClassArchives() throws Exception {
    String checksum = execute(home, "", List.of("cksum", jar())).split(" ", 2)[0];
    String java = Runtime.version().toString().replaceAll("[^0-9A-Za-z.]", "_");
    Path cache = Files.createDirectories(home.resolve("lib/cds"));
    for (String kind : List.of("jsa", "aot")) {
      Files.createFile(cache.resolve("classes-%s-%s.%s.failed".formatted(java, checksum, kind)));
    }
  }

  void createAotCache() throws Exception {
    execute(home.resolve("libexec"), "", List.of("bash", "class-archiver.sh", "aot"));
  }

  /** Runs a script from {@code bin}, asserts that it succeeds and returns its standard output. */
  String run(String script, String... arguments) throws Exception {
    return runWithInput("", script, arguments);
  }

  String runWithInput(String input, String script, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("bin/" + script));
    command.addAll(List.of(arguments));
    return execute(home, input, command);
  }

  /** Starts a command in the archive's directory, and waits until the probe passes. */
  TestServer start(ReadinessProbe ready, String... command) throws IOException {
    List<String> words = new ArrayList<>(List.of("env", "-C", home.toString()));
    words.addAll(List.of(command));
    return TestServer.start(
        command[0],
        words,
        Files.createTempDirectory(scratch, "process"),
        ENVIRONMENT,
        ready,
        Await.scaledTimeout(COMMAND_TIMEOUT_SECONDS));
  }

  String lastStandardError() throws IOException {
    return Files.readString(scratch.resolve("command.err"));
  }

  static List<Path> list(Path directory, String glob) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
      entries.forEach(files::add);
    }
    return files;
  }

  private String execute(Path directory, String input, List<String> command) throws Exception {
    Path out = scratch.resolve("command.out");
    Path err = scratch.resolve("command.err");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectInput(Files.writeString(scratch.resolve("command.in"), input).toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.matches("ZOO.*|KAFKA.*|JMX.*|LOG_DIR|.*PID_FILE"));
    environment.putAll(ENVIRONMENT);
    environment.put("RABBITMQ_ERLANG_COOKIE", "not-in-the-home-directory");
    environment.put("CASTELLAN_NODE_REGISTRY", scratch.resolve("nodes").toString());
    Process process = builder.start();
    try {
      assertTrue(
          process.waitFor(
              Await.scaledTimeout(COMMAND_TIMEOUT_SECONDS).toSeconds(), TimeUnit.SECONDS),
          command + " did not finish");
    } finally {
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), command + Files.readString(out) + Files.readString(err));
    return Files.readString(out);
  }

  /**
   * Kills every server process that runs from this unpacked archive and has the given argument on
   * its command line.
   */
  void kill(String argument) {
    ProcessHandle.allProcesses()
        .filter(process -> {
          List<String> arguments = List.of(process.info().arguments().orElse(new String[0]));
          return arguments.contains(jar()) && arguments.contains(argument);
        })
        .forEach(ProcessHandle::destroyForcibly);
  }

  private String jar() {
    return home.resolve("lib/castellan-server.jar").toString();
  }

  @Override
  public void close() {
    kill(jar());
  }
}
