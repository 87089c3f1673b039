package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the scripts of one {@code bin} directory without inheriting the environment variables that
 * would configure the servers.
 *
 * @param scratch the directory for each run's output
 */
record ShellScriptRunner(Path bin, Path scratch) {
  static final int DEADLINE_S = 60;

  /** A script's exit code, standard output and standard error. */
  record ScriptResult(int exitCode, String out, String err) {}

  ScriptResult run(Map<String, String> environment, String... args) throws Exception {
    Path out = Files.createTempFile(scratch, "out", "");
    Path err = Files.createTempFile(scratch, "err", "");
    ProcessBuilder builder = new ProcessBuilder(args);
    builder.command().set(0, bin.resolve(args[0]).toString());
    builder
        .environment()
        .keySet()
        .removeIf(name ->
            name.matches("ZOO.*|ZK_.*|KAFKA.*|JMX.*|CASTELLAN_.*|J.*_OPTIONS|.*JVMFLAGS")
                || name.matches("LOG_DIR|EXTRA_ARGS"));
    // Hide this machine's cores and memory, so that the scripts size the JVM the same everywhere.
    builder.environment().put("CASTELLAN_PROC_ROOT", scratch.resolve("no-proc").toString());
    builder.environment().putAll(environment);
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      assertTrue(process.waitFor(DEADLINE_S, TimeUnit.SECONDS), String.join(" ", args));
      return new ScriptResult(process.exitValue(), Files.readString(out), Files.readString(err));
    } finally {
      process.destroyForcibly();
    }
  }

  /** Starts an idle process that looks like a ZooKeeper server in the process table. */
  static Process startFakeServer() throws IOException {
    return new ProcessBuilder("bash", "-c", "exec -a 'java QuorumPeerMain' sleep 100").start();
  }

  /** Copies the project's scripts and sample files into a new installation. */
  static void install(Path home) throws IOException {
    Path project = projectBin().resolveSibling("");
    Files.createDirectories(home);
    for (String name : List.of("bin", "libexec", "config")) {
      try (Stream<Path> files = Files.walk(project.resolve(name))) {
        for (Path file : files.toList()) {
          Files.copy(file, home.resolve(project.relativize(file)));
        }
      }
    }
  }

  /** Returns the project's {@code bin} directory. */
  static Path projectBin() {
    Path dir = Path.of("").toAbsolutePath();
    while (!Files.exists(dir.resolve("bin/castellan"))) {
      dir = Objects.requireNonNull(dir.getParent(), "not inside the project");
    }
    return dir.resolve("bin");
  }
}
