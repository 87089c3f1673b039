package io.castellan.server.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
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

  private static final String INPUTS =
      "/target/checks/maven-status/maven-compiler-plugin/compile/default-compile/inputFiles.lst";

  @TempDir Path root;

  @BeforeEach
  void copyScripts() throws IOException {
    Files.createDirectory(root.resolve(".ci"));
    for (String name : List.of("run", "report", "compare", "select", "download", "error-prone")) {
      Files.copy(Path.of("../.ci", name), root.resolve(".ci/" + name));
    }
    script(".ci/install", "echo install $1 >>calls");
    script(".ci/lint", "echo lint $1 >>calls");
    script(".ci/fixed-job", "echo 6000 4000 2 0 0");
    write("pom.xml", "  <nullaway.version>1.2</nullaway.version>\n");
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
    Process run = start(GOAL + "exec sleep 600", "");
    Await.strictly(() -> read("output").contains("Tests run"));
    Path reports = Files.createDirectory(root.resolve("target/surefire-reports"));
    Path dump = Files.createFile(reports.resolve("hung-1.txt"));
    Files.setLastModifiedTime(dump, FileTime.from(Instant.now().plusSeconds(2)));
    run.destroy();
    assertEquals(1, run.waitFor());
    assertOutput(".*FAILED\n.*status 143\n.*surefire-reports/hung-1.txt\n");
  }

  @Test
  void failsIfErrorProneDoesAfterTheTestsHavePassed() throws Exception {
    script(
        ".ci/error-prone",
        "until grep -q BUILD output; do sleep 0.01; done; echo '[ERROR] A.java: [NullAway]'; exit 1");
    assertEquals(1, run(GOAL + "echo '[INFO] BUILD SUCCESS'"));
    assertOutput(".*the rest of Error Prone\n.*FAILED\n.*NullAway.\n.*status 1\n");
  }

  @Test
  void errorProneIsOnTheClassPathOfItsMaven() throws Exception {
    write("boot/launcher.jar", "");
    assertEquals(0, run(GOAL));
    String classPath = root.toRealPath() + "/boot/launcher.jar:-Dnullaway.version=1.2";
    assertTrue(read("checks").contains("'-Djava.class.path=" + classPath + "'"), read("checks"));
  }

  @Test
  void failsIfAParallelStepDoes() throws Exception {
    script(".ci/lint", "exit 3");
    assertEquals(3, run(GOAL));
  }

  @Test
  void scalesByTheFixedJobAndComparesEachClassWithTheBaseline() throws Exception {
    write(
        ".ci/baseline.txt", "reference 2000 2000\n4000 a/A\n1000 b/A\n2000 b/A@kraft\n9 a/Gone\n");
    write("run/jobs", "4000 3000 2 100 1000\n12000 6000 2 600 11000\n");
    write("run/samples", "");
    write("run/phases", "0 0 tests\n9000000000 1200000 end\n");
    write("run/classes", "1 8000 0 a/A\n1 2200 0 b/A\n1 24000 0 b/A@kraft\n1 10000 0 a/New\n");

    assertEquals(0, shell(".ci/compare run").waitFor());
    assertOutput(".*Steal time during the run: 5 s, 5.0%.*");
    assertOutput(".* 150.0 +200.0  as measured\n +50.0 +100.0  scaled.*OVER BUDGET: 10.0 min.*");
    assertOutput(".*of 3 classes to the baseline: 2.20 as measured, 1.10 scaled.*");
    assertOutput(".*increases, scaled\n +10 +12 +6.00  b/A@kraft\n\n.*scaled\n +5  a/New\n");

    assertEquals(0, shell("cp run/baseline.txt .ci/ && .ci/compare run").waitFor());
    assertOutput(".*OVER BUDGET.*of 4 classes to the baseline: 2.00 as measured, 1.00 scaled\n");

    write("run/jobs", "4000 3000 8 100 1000\n12000 6000 8 600 11000\n");
    assertEquals(0, shell(".ci/compare run").waitFor());
    assertOutput(".*is for 2 cores, and this machine has 8\n.*");
  }

  @Test
  void scalesAlsoByTheJobsDuringTheTestsThatHadACoreToThemselves() throws Exception {
    write(".ci/baseline.txt", "reference 2000 2000\n");
    write("run/jobs", "2000 2000 2 0 0\n2000 2000 2 0 0\n");
    write("run/samples", "4000 4000 1 0 0\n18000 9000 1 0 0\n4000 4000 1 0 0\n");
    write("run/phases", "0 0 tests\n3600000000 720000 end\n");
    write("run/classes", "");

    assertEquals(0, shell(".ci/compare run").waitFor());
    assertOutput(".* 2.67 +2.67  on average, with the 2 of 3 jobs.* 45.0 +90.0  scaled.*");
  }

  @Test
  void timesTheFixedJobWhileTheTestsRun() throws Exception {
    script(".ci/fixed-job", "echo 4000 4000 2 0 0 \"$@\"");
    assertEquals(0, run(GOAL + "until [ -s target/ci/samples ]; do sleep 0.01; done"));
    assertTrue(read("target/ci/samples").startsWith("4000 4000 2 0 0 --beside\n"));
  }

  @Test
  void firstRunBecomesTheReference() throws Exception {
    assertEquals(0, run(GOAL + "echo 9000 4000 2000 a/A >>target/ci/classes"));
    assertOutput(".*nothing is scaled.*Within the budget.*");
    assertTrue(read("target/ci/baseline.txt").endsWith("\nreference 6000 4000\n4000 a/A\n"));
  }

  @Test
  void wholeRunTakesEveryStepAndCompilesAgain() throws Exception {
    write("server/modules/a" + INPUTS, "");
    write("target/ci/selection/unchecked" + root.toRealPath() + "/server/modules/a/skip", "");
    assertEquals(0, run(GOAL));
    assertFalse(Files.exists(root.resolve("server/modules/a" + INPUTS)));
    assertTrue(read("checks").contains("-Pci -Pchecks"));
    assertEquals(6, read("calls").lines().distinct().count(), read("calls"));
  }

  @Test
  @Tag("slow")
  void changedRunTakesOnlyWhatTheChangesSinceTheMergeBaseSelect() throws Exception {
    String selector = "server/modules/testing/src/main/java/io/castellan/testing/ci";
    Files.createDirectories(root.resolve(selector));
    try (Stream<Path> sources = Files.list(Path.of("..", selector))) {
      for (Path source : sources.toList()) {
        Files.copy(source, root.resolve(selector).resolve(source.getFileName()));
      }
    }
    write(".ci/affected.txt", "# Pages\npaths page-* a/*\nsteps lint-shell\n");
    write(".gitignore", "target\n/mvn\n/calls\n/checks\n/output\n");
    write("b/src/test/java/io/castellan/BTest.java", "");
    String history =
        """
        set -e
        git init -qb main
        git config user.name test && git config user.email test@example.com
        for page in renamed deleted staged unstaged same; do echo $page >page-$page; done
        git add . && git commit -qm base && git branch change
        touch only-on-main && git add . && git commit -qm later && git checkout -q change
        git mv page-renamed page-moved && git commit -qm rename
        rm page-deleted && echo >>page-unstaged && echo >>page-staged && git add page-staged
        """;
    assertEquals(0, shell(history).waitFor(), read("output"));
    String untracked = "a/src/test/java/io/castellan/ATest.java";
    for (String file : List.of(untracked, "a" + INPUTS, "b" + INPUTS)) {
      write(file, "");
    }

    assertEquals(0, start(GOAL + "echo \"$*\"", "--changed main").waitFor(), read("output"));
    assertEquals(
        untracked + " page-deleted page-moved page-renamed page-staged page-unstaged ",
        read("target/ci/selection/changed").replace('\n', ' '));
    assertEquals("io.castellan.ATest\n", read("target/ci/selection/tests"));
    assertOutput(".*a/ATest.*-Pci -pl a -am -Dcastellan.selection=.* -DskipDist verify.*");
    assertEquals("lint shell\n", read("calls"));
    assertFalse(Files.exists(root.resolve("a" + INPUTS)));
    assertTrue(Files.exists(root.resolve("b" + INPUTS)));
    assertFalse(Files.exists(root.resolve("target/ci/baseline.txt")));

    write("unknown", "");
    assertEquals(0, start(GOAL + "echo \"$*\"", "--changed main").waitFor(), read("output"));
    assertOutput(".*Everything runs[^\n]*\n  unknown\n.*-Pci verify.*");

    assertEquals(2, start(GOAL, "--changed no-such-branch").waitFor());
  }

  @Test
  void downloadThatTimesOutIsNamed() throws Exception {
    assertEquals(124, shell("DOWNLOAD_TIMEOUT_SECONDS=1 .ci/download sleep 600").waitFor());
    assertOutput(".*timed out after 1 s.*: sleep 600\n");
  }

  private int run(String verify) throws Exception {
    return start(verify, "").waitFor();
  }

  private Process start(String verify, String arguments) throws IOException {
    script(
        "mvn",
        """
        case $* in
          *verify*) ;;
          *test-compile*) exec echo "$* $_JAVA_OPTIONS" >checks ;;
          *error-prone.xml*) echo "Maven home: $PWD"; exec echo "$6" >target/error-prone.classpath ;;
          *) exit ;;
        esac
        """
            + verify);
    return shell("exec .ci/run " + arguments);
  }

  private Process shell(String command) throws IOException {
    ProcessBuilder shell = new ProcessBuilder("bash", "-c", command).directory(root.toFile());
    shell.environment().put("PATH", root + ":" + System.getenv("PATH"));
    shell.environment().put("SAMPLE_SECONDS", "0.1");
    // In a Git hook, these name the real repository.
    shell.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    return shell.redirectErrorStream(true).redirectOutput(root.resolve("output").toFile()).start();
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text);
  }

  private String read(String name) throws IOException {
    return Files.readString(root.resolve(name));
  }

  private void script(String name, String body) throws IOException {
    Path file = Files.writeString(root.resolve(name), "#!/bin/sh\n" + body + "\n");
    assertTrue(file.toFile().setExecutable(true));
  }

  private void assertOutput(String regex) throws IOException {
    String output = read("output");
    assertTrue(output.matches("(?s)" + regex), output);
  }
}
