package io.castellan.server.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Maven ignores failed tests in CI, so the verdict is that of {@code .ci/run}. */
@EnabledOnOs(OS.LINUX)
class CiScriptTest {
  private static final String GOAL =
      """
      echo '[INFO] --- surefire:3.5.4:test (default-test) @ castellan-server ---'
      echo '[INFO] Tests run: 1, Failures: 0'
      """;

  @TempDir Path root;

  @BeforeEach
  void copyScripts() throws IOException {
    Files.createDirectory(root.resolve(".ci"));
    Files.copy(Path.of("../.ci/run"), root.resolve(".ci/run"));
    Files.copy(Path.of("../.ci/report"), root.resolve(".ci/report"));
    script(".ci/install", "");
    script(".ci/lint", "");
  }

  @Test
  void passesWithTheCostOfPhasesAndClasses() throws Exception {
    assertEquals(0, run(GOAL + "echo 9000 4000 2000 SomeTest >>target/ci/classes"));
    assertOutput(".* server: tests and packages\n.* 7 +4 +2  SomeTest\n.*PASSED\n");
  }

  @Test
  void failsWithTheFailedTestsOfAllModules() throws Exception {
    assertEquals(1, run(GOAL + "echo '[ERROR] ATest.a'\n" + GOAL + "printf '[ERROR] BTest.b'"));
    assertOutput(".*FAILED\n.*ATest.a\n.*BTest.b\n");
  }

  @Test
  void failsIfMavenIsKilled() throws Exception {
    assertEquals(1, run("kill -9 $$"));
    assertOutput(".*FAILED\n.*status 137\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[\\033[1;31mERROR\\033[m] ATest.a", "[WARNING] Tests run: 1, Flakes: 1"})
  void failsOnAColoredErrorOrARetry(String line) throws Exception {
    assertEquals(1, run(GOAL + "printf '" + line + "'"));
    assertOutput(".*FAILED\n.*(ATest.a|Flakes: 1)\n");
  }

  @Test
  void passesIfTheSearchForThreadDumpsFails() throws Exception {
    script("find", "exit 1");
    assertEquals(0, run(GOAL));
    assertOutput(".*PASSED\n");
  }

  @Test
  void failsIfNoTestRuns() throws Exception {
    assertEquals(1, run("echo '[INFO] Tests run: 0, Failures: 0'"));
    assertOutput(".*FAILED\n.*No test ran\n");
  }

  @Test
  void stopsMavenAndNamesThreadDumpsIfItIsStopped() throws Exception {
    Process run = start(GOAL + "exec sleep 600");
    Await.strictly(() -> Files.readString(root.resolve("output")).contains("Tests run"));
    Path reports = Files.createDirectory(root.resolve("target/surefire-reports"));
    Path dump = Files.createFile(reports.resolve("hung-1.txt"));
    Files.setLastModifiedTime(dump, FileTime.from(Instant.now().plusSeconds(2)));
    run.destroy();
    assertEquals(1, run.waitFor());
    assertOutput(".*FAILED\n.*status 143\n.*surefire-reports/hung-1.txt\n");
  }

  @Test
  void failsIfAParallelStepDoes() throws Exception {
    script(".ci/lint", "exit 3");
    assertEquals(3, run(GOAL));
  }

  private int run(String verify) throws Exception {
    return start(verify).waitFor();
  }

  private Process start(String verify) throws IOException {
    script("mvn", "case $* in *verify*) ;; *) exit ;; esac\n" + verify);
    ProcessBuilder run = new ProcessBuilder(root.resolve(".ci/run").toString());
    run.environment().put("PATH", root + ":" + System.getenv("PATH"));
    return run.redirectErrorStream(true).redirectOutput(root.resolve("output").toFile()).start();
  }

  private void script(String name, String body) throws IOException {
    Path file = Files.writeString(root.resolve(name), "#!/bin/sh\n" + body + "\n");
    assertTrue(file.toFile().setExecutable(true));
  }

  private void assertOutput(String regex) throws IOException {
    String output = Files.readString(root.resolve("output"));
    assertTrue(output.matches("(?s)" + regex), output);
  }
}
