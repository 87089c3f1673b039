package io.castellan.server.startup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopRule;
import io.castellan.server.health.StopVerdict;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code castellan-health} against the file. */
@EnabledOnOs(OS.LINUX)
class StatusFileTest implements HealthSource {
  private final Path readyFile;
  private final Path path;
  private final AtomicInteger surveys = new AtomicInteger();
  private volatile @Nullable String notLive;
  private volatile @Nullable String notReady;
  private volatile @Nullable String notInSync;
  private volatile StopVerdict verdict = StopVerdict.SAFE;

  StatusFileTest(@TempDir Path directory) {
    readyFile = directory.resolve("ready");
    path = directory.resolve("ready.status");
  }

  @Test
  void eachProbeReportsTheCurrentAnswer() throws Exception {
    assertEquals("0 ", probe("live"), "before the JVM has started");
    assertTrue(probe("ready").startsWith("1 The server is starting"));
    try (StatusFile status = StatusFile.start(path, readyFile, this)) {
      status.writeReadyFile("1\n");
      assertEquals("0 ", probe("in-sync"));
      notInSync = "behind";
      assertEquals("1 behind", probe("in-sync"));
      assertEquals("0 ", probe("ready"));
      assertEquals("0 ", probe(""), "an empty argument means ready");
      notReady = "two\nlines" + "!".repeat(5000);
      assertTrue(probe("ready").startsWith("1 two lines!"));
      assertEquals("0 ", probe("live"));

      Files.delete(path);
      Await.until("a new file", () -> Files.size(path) > 0);
      notLive = "stuck";
      assertEquals("1 stuck", probe("live"));
      assertEquals(0, surveys.get());
    }
  }

  @Test
  void eachQuestionGetsANewVerdictAlsoAfterTheClockWasSetBack() throws Exception {
    try (StatusFile status = StatusFile.start(path, readyFile, this)) {
      status.writeReadyFile("1\n");
      Files.setLastModifiedTime(readyFile, tomorrow());
      assertEquals("0 ", probe("can-stop"));
      verdict = StopVerdict.unknown("why");
      assertEquals("1 cannot stop now: why", probe("can-stop"));
      verdict = StopRule.majority(1, List.of(1), List.of(1));
      assertEquals("3 " + verdict.text(), probe("can-stop"));
    }
  }

  @Test
  void codeOfAVerdictDoesNotDependOnItsReason() throws Exception {
    try (StatusFile status = StatusFile.start(path, readyFile, this)) {
      status.writeReadyFile("1\n");
      assertEquals("0 yes", probe("can-stop", "--code"));
      verdict = StopVerdict.unknown("a-0 would have 1 replica");
      assertEquals("1 unknown", probe("can-stop", "--code"));
      verdict = StopRule.majority(1, List.of(1, 2, 3), List.of(1, 2));
      assertEquals("1 needed", probe("can-stop", "--code"));
      verdict = StopRule.majority(1, List.of(1), List.of(1));
      assertEquals("3 no-redundancy", probe("can-stop", "--code"));
    }
  }

  @Test
  @Tag("slow")
  void theFileOfADeadProcessPassesNoProbeWhateverItsTimeAndPid() throws Exception {
    try (StatusFile status = StatusFile.start(path, readyFile, this)) {
      status.writeReadyFile(ProcessHandle.current().pid() + "\n");
      assertEquals("0 ", probe("can-stop"));
    }
    Files.setLastModifiedTime(path, tomorrow());

    for (Process probe :
        List.of(
            start("live"), start("started"), start("ready"), start("in-sync"), start("can-stop"))) {
      assertEquals("1 The server did not respond within 4 s", result(probe));
    }
  }

  @Test
  void aFileThatCannotBeWrittenDoesNotFailLiveness() throws Exception {
    Files.createDirectories(path.resolve("in the way"));
    try (StatusFile status = StatusFile.start(path, readyFile, this)) {
      status.writeReadyFile("1\n");
      assertEquals("0 ", probe("live"));
      assertTrue(probe("ready").endsWith("cannot write " + path));
    }
  }

  @Test
  void imageStaysHealthyWhileALiveServerIsNoLongerReady() throws Exception {
    String image = Files.readString(Path.of("../config/docker/Dockerfile"));
    assertTrue(image.contains("CMD [\"castellan-health\", \"started\"]"));
    notReady = "no quorum";
    try (StatusFile status = StatusFile.start(path, readyFile, this)) {
      status.writeReadyFile("1\n");
      assertEquals("1 no quorum", probe("started"));
      notReady = null;
      assertEquals("0 ", probe("started"));
      notReady = "no quorum";
      assertEquals("0 ", probe("started"));
      notLive = "stuck";
      assertEquals("1 stuck", probe("started"));
    }
  }

  @Test
  void heartbeatIsKeptInMemoryByDefault() throws Exception {
    assumeTrue(Files.isWritable(Path.of("/dev/shm")));
    String script = ". ../config/docker/bin/ready-file.sh; echo $status_file";
    String result = result(new ProcessBuilder("bash", "-c", script).start());
    assertTrue(result.matches("0 /dev/shm/castellan-\\d+.status"), result);
  }

  private static FileTime tomorrow() {
    return FileTime.fromMillis(System.currentTimeMillis() + TimeUnit.DAYS.toMillis(1));
  }

  private String probe(String... arguments) throws Exception {
    return result(start(arguments));
  }

  private Process start(String... arguments) throws IOException {
    ProcessBuilder script = new ProcessBuilder("../config/docker/bin/castellan-health");
    script.command().addAll(List.of(arguments));
    script.environment().put("CASTELLAN_READY_FILE", readyFile.toString());
    return script.redirectErrorStream(true).start();
  }

  private static String result(Process probe) throws Exception {
    String output = new String(probe.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return probe.waitFor() + " " + output.strip();
  }

  @Override
  public @Nullable String reasonNotLive() {
    return notLive;
  }

  @Override
  public @Nullable String reasonNotReady() {
    return notReady;
  }

  @Override
  public @Nullable String reasonNotInSync() {
    return notInSync;
  }

  @Override
  public CompletableFuture<StopVerdict> canStop() {
    surveys.incrementAndGet();
    return completedFuture(verdict);
  }
}
