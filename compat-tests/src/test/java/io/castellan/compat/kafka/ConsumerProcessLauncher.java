package io.castellan.compat.kafka;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.client.ConsumerGroupHistoryRecorder;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.libraries.ExternalProgramRunner;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs the members of a consumer group, with one process for each client release or library. */
final class ConsumerProcessLauncher implements AutoCloseable {
  private static final long EXIT_TIMEOUT_SECONDS = 60;

  private final String bootstrap;
  private final String topic;
  private final String group;
  private final Path directory;
  private final Map<String, CompletableFuture<String>> running = new LinkedHashMap<>();
  private final List<AutoCloseable> processes = new ArrayList<>();

  /**
   * Creates a launcher for consumer processes. It starts no consumer yet.
   *
   * @param directory the directory for the files in which the consumers record their reads and
   *     commits
   */
  ConsumerProcessLauncher(String bootstrap, String topic, String group, Path directory) {
    this.bootstrap = bootstrap;
    this.topic = topic;
    this.group = group;
    this.directory = directory;
  }

  /** Starts {@code count} members with the given Java client release in one process. */
  void join(ApacheRelease release, String name, int count, String... configs) {
    ApacheCliToolRunner runner = ApacheCliToolRunner.forLongRuns(release);
    processes.add(runner);
    List<String> arguments =
        new ArrayList<>(
            List.of(bootstrap, topic, group, name, String.valueOf(count), directory.toString()));
    arguments.addAll(List.of(configs));
    running.put(
        name,
        CompletableFuture.supplyAsync(
            () -> {
              CliToolResult run =
                  runner.run(
                      ConsumerGroupHistoryRecorder.class.getName(), arguments, List.of(), false);
              runner.close();
              return run.exitCode() == 0 ? "" : name + ": " + run.err();
            },
            task -> new Thread(task, name).start()));
  }

  /** Starts a librdkafka member. Returns false if the library is not installed. */
  boolean joinLibrdkafka(String name) throws Exception {
    String python =
        ExternalProgramRunner.firstThatRuns(
                "python3", "/usr/bin/python3", "-c", "import confluent_kafka")
            .orElse("");
    if (!ThirdParty.check(!python.isEmpty(), "no librdkafka (Debian: python3-confluent-kafka)")) {
      return false;
    }
    Path output = directory.resolve(name + ".out");
    Process process =
        new ProcessBuilder(
                python,
                ExternalProgramRunner.script("group_member.py"),
                bootstrap,
                topic,
                group,
                name,
                directory.toString(),
                // librdkafka 2.0 fails a queued commit when it finds its coordinator again, and
                // then
                // forgets the coordinator. That repeats until the commit happens to be backing off,
                // so the backoff must outlast the 500 ms between its searches.
                "retry.backoff.ms=2000")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    processes.add(() -> process.destroyForcibly().waitFor());
    running.put(
        name,
        process.onExit().thenApply(p -> p.exitValue() == 0 ? "" : name + ": " + read(output)));
    return true;
  }

  private static String read(Path output) {
    try {
      return Files.readString(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the names of the started consumer processes. A process stays in this set until the test
   * has waited for its exit.
   */
  Set<String> names() {
    return Set.copyOf(running.keySet());
  }

  /** Returns whether all processes are still running. */
  boolean allRunning() {
    return running.values().stream().noneMatch(CompletableFuture::isDone);
  }

  /** Returns the error output of the processes that have exited. */
  String exitErrors() {
    return String.join(
        "\n",
        running.values().stream()
            .filter(CompletableFuture::isDone)
            .map(CompletableFuture::join)
            .toList());
  }

  /** Waits for a process that was signalled to stop, and asserts that it exits cleanly. */
  void awaitExit(String name) {
    try {
      String error =
          requireNonNull(running.remove(name)).get(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (!error.isEmpty()) {
        throw new AssertionError(error);
      }
    } catch (TimeoutException e) {
      throw new AssertionError(name + " did not exit", e);
    } catch (Exception e) {
      throw new AssertionError(name, e);
    }
  }

  @Override
  public void close() {
    for (AutoCloseable process : processes) {
      try {
        process.close();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
