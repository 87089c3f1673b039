package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The layout of an unpacked release archive, with the real scripts and sample files, an empty jar
 * and a fake {@code java}. Closing it kills the daemons that its scripts have started.
 */
final class MockReleaseDirectory implements AutoCloseable {
  /**
   * A fake {@code java} script that records its arguments and working directory. When started as a
   * daemon, it keeps running and creates the file that signals a successful start. If the test has
   * supplied a progress file, the script copies it to the server's and does not signal a successful
   * start. A training run writes its pid to the pipe {@code hold}, if there is one, and never ends.
   */
  private static final String JAVA =
      """
      #!/usr/bin/env bash
      if [ "$1" = @arguments ]; then
        echo "$0 $*" >"$JAVA_HOME/trainer"
        set -- $(<arguments)
        [ ! -p "$JAVA_HOME/hold" ] || { echo $$ >"$JAVA_HOME/hold"; exec sleep 100; }
      fi
      printf '%s\\n' "$@" >"$JAVA_HOME/arguments"
      pwd -P >"$JAVA_HOME/directory"
      printf %s "$MALLOC_ARENA_MAX" >"$JAVA_HOME/arenas"
      export -p >"$JAVA_HOME/variables"
      for word; do
        [[ $word == */* || ! -f "$JAVA_HOME/rejects $word" ]] || { echo "rejected $word" >&2; exit 2; }
        case $word in
          -XX:ArchiveClassesAtExit=*) echo archive >"${word#*=}"; exit ;;
          -XX:AOTMode=record) cp "$JAVA_HOME/arguments" "$JAVA_HOME/record-arguments" ;;
          -XX:AOTMode=create) creates_cache=yes; cp "$JAVA_HOME/arguments" "$JAVA_HOME/aot-arguments" ;;
          -XX:AOTCache=*) [ -z "$creates_cache" ] || [ -e "$JAVA_HOME/no-aot" ] || echo cache >"${word#*=}" ;;
          -Dcastellan.progressFile=*) progress=${word#*=} ;;
          -Dcastellan.readyFile=*) ready=${word#*=} ;;
        esac
      done
      [ -n "$ready" ] || exit 0
      echo $$ >>"$JAVA_HOME/pids"
      mkfifo "$JAVA_HOME/$$"
      [ ! -e "$JAVA_HOME/warnings" ] || cp "$JAVA_HOME/warnings" "$progress"
      if [ -e "$JAVA_HOME/progress" ]; then cp "$JAVA_HOME/progress" "$progress"; else : >"$ready"; fi
      read -rt 100 <>"$JAVA_HOME/$$"
      """;

  final Path home;
  final Path java;

  /** The environment of every script run. Tests may change it. */
  final Map<String, String> environment = new HashMap<>();

  private final Path scratch;

  /** Creates a mock Castellan installation and a user home directory under {@code dir}. */
  MockReleaseDirectory(Path dir) throws IOException {
    this(dir, "my castellan");
  }

  MockReleaseDirectory(Path dir, String homePath) throws IOException {
    scratch = Files.createDirectories(dir).toRealPath();
    home = scratch.resolve(homePath);
    java = scratch.resolve("java");
    ShellScriptRunner.install(home);
    Files.delete(home.resolve("libexec/castellan-checkout.sh"));
    write(home.resolve("conf/zoo_sample.cfg"), "");
    write(home.resolve("lib/castellan-server.jar"), "");
    write(home.resolve("lib/version"), "1.2.3\n");
    write(java.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    assertTrue(write(java.resolve("bin/java"), JAVA).toFile().setExecutable(true));
    environment.putAll(
        Map.of(
            "JAVA_HOME", java.toString(),
            "HOME", Files.createDirectory(scratch.resolve("user")).toString(),
            "TMPDIR", Files.createDirectory(scratch.resolve("tmp")).toString(),
            "XDG_STATE_HOME", "",
            "XDG_CACHE_HOME", ""));
  }

  /** Makes every release of Apache's tools consist of one installed jar, and returns that. */
  Path installTools() throws IOException {
    try (var locks = Files.newDirectoryStream(home.resolve("libexec/tools"), "*.lock")) {
      for (Path lock : locks) {
        write(lock, "jar " + "a".repeat(64) + " 1 group:tool:1\n");
      }
    }
    return write(home.resolve("tools/tool-1-" + "a".repeat(12) + ".jar"), "x");
  }

  void makeReadOnly() throws IOException {
    setMode("r-xr-xr-x");
  }

  ScriptResult run(String... args) throws Exception {
    return new ShellScriptRunner(home.resolve("bin"), scratch).run(environment, args);
  }

  ScriptResult succeed(String... args) throws Exception {
    ScriptResult result = run(args);
    assertEquals(0, result.exitCode(), result::toString);
    return result;
  }

  /** Runs a script that starts a daemon, and returns the daemon's pid. */
  long startDaemon(String... args) throws Exception {
    int before = daemonPids().size();
    succeed(args);
    List<Long> pids = daemonPids();
    assertEquals(before + 1, pids.size(), "the number of daemons started");
    return pids.get(before);
  }

  /** Returns the arguments of the latest {@code java} call. */
  List<String> arguments() throws IOException {
    return Files.readAllLines(java.resolve("arguments"));
  }

  /** Makes {@code java} exit with 2 whenever it is given this word. */
  void reject(String word) throws IOException {
    write(java.resolve("rejects " + word), "");
  }

  /**
   * Returns the environment of the latest {@code java} call, with {@code NAME="VALUE"} on each
   * line.
   */
  String variables() throws IOException {
    return Files.readString(java.resolve("variables"));
  }

  /** Returns the working directory of the latest {@code java} call. */
  Path workingDirectory() throws IOException {
    return Path.of(Files.readString(java.resolve("directory")).strip());
  }

  /** Returns whether a process runs. A zombie has no command, and does not count. */
  static boolean isRunning(long pid) {
    return ProcessHandle.of(pid).flatMap(process -> process.info().command()).isPresent();
  }

  static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private List<Long> daemonPids() throws IOException {
    Path pids = java.resolve("pids");
    return Files.exists(pids)
        ? Files.readAllLines(pids).stream().map(Long::valueOf).toList()
        : List.of();
  }

  private void setMode(String mode) throws IOException {
    for (Path dir : List.of(home, home.resolve("lib"))) {
      Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString(mode));
    }
  }

  @Override
  public void close() throws IOException {
    for (long pid : daemonPids()) {
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
    }
    setMode("rwxr-xr-x");
  }
}
