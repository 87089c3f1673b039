package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when the scripts build a checkout, with stand-ins for Maven and Java. */
@EnabledOnOs({OS.LINUX, OS.MAC})
class CheckoutBuildTest {
  private static final String WARNING =
      "castellan: the sources are newer than this build. Run bin/castellan build to rebuild\n";

  /** Like Maven, it rewrites its output whether or not a source has changed. */
  private static final String MAVEN =
      """
      #!/bin/sh
      cd "${0%/*}/../my checkout" || exit 1
      mkdir -p server/target/lib server/modules/kafka/target/generated-sources
      echo >>server/target/runs
      for file in server/target/castellan-server.jar server/target/lib/a.jar .flattened-pom.xml \\
        server/modules/kafka/target/generated-sources/B.java; do echo $$ >$file; done
      """;

  private static final String SOURCE = "server/modules/kafka/src/main/java/A.java";

  @TempDir Path dir;
  private Path home;

  @BeforeEach
  void checkOut() throws IOException {
    home = dir.resolve("my checkout");
    ShellScriptRunner.install(home);
    write(home.resolve("pom.xml"), "");
    write(home.resolve(SOURCE), "a");
    write(dir.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    writeProgram("java", "#!/bin/sh\necho \"$@\"\n");
    writeProgram("mvn", MAVEN);
  }

  @Test
  void mavenAfterTheFirstCommandChangesNothing() throws Exception {
    castellan("run");
    String build = currentBuild();
    shell("../bin/mvn");

    assertEquals("", castellan("run").err());
    castellan("build");
    assertEquals(build, currentBuild());
    assertEquals(2, mavenRuns());
  }

  @Test
  void firstCommandAfterMavenTakesItsOutput() throws Exception {
    shell("../bin/mvn");

    assertEquals("", castellan("run").err());
    assertEquals("", castellan("run").err());
    assertEquals(1, mavenRuns());
  }

  /** A source may have been edited after that run of Maven had compiled it. */
  @Test
  void buildReplacesWhatWasTakenFromMaven() throws Exception {
    shell("../bin/mvn");
    castellan("run");

    castellan("build");
    castellan("build");

    assertEquals(2, mavenRuns());
  }

  @Test
  void buildNamesTheCommitOfUnchangedSources() throws Exception {
    castellan("run");
    Files.createDirectory(home.resolve(".git"));
    writeProgram("git", "#!/bin/sh\necho 5f46778\n");

    castellan("build");

    assertTrue(castellan("run").out().contains("-5f46778"));
    assertEquals(1, mavenRuns());
  }

  @Test
  void firstCommandRunsMavenIfItsOutputIsOutdated() throws Exception {
    shell("../bin/mvn");
    Files.setLastModifiedTime(
        home.resolve("server/target/castellan-server.jar"), FileTime.fromMillis(0));

    castellan("run");

    assertEquals(2, mavenRuns());
  }

  /** A restart must neither need Maven nor upgrade the server, so only "build" builds again. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "printf b >" + SOURCE,
        "printf b >" + SOURCE + " && touch -t 200001010000 " + SOURCE,
        "printf b >" + SOURCE + " && ../bin/mvn",
        "rm " + SOURCE,
        "mv " + SOURCE + " " + SOURCE + ".txt",
        "mkdir -p zk-protocol/src/main && touch zk-protocol/src/main/B.java",
        "echo >pom.xml"
      })
  void changeIsReportedUntilItIsBuilt(String change) throws Exception {
    castellan("run");
    String first = currentBuild();
    shell(change);
    long runs = mavenRuns();

    ScriptResult outdated = castellan("run");
    assertEquals(WARNING, outdated.err());
    assertTrue(outdated.out().contains(first + "/castellan-server.jar run "), outdated.out());
    assertEquals(runs, mavenRuns());

    castellan("build");
    assertEquals(runs + 1, mavenRuns());
    assertNotEquals(first, currentBuild());
    assertEquals("", castellan("run").err());
    assertTrue(
        Files.exists(home.resolve("server/target/dist/" + first)), "a server may still use it");
  }

  @Test
  void touchedSourcesAndOtherFilesAreNoChange() throws Exception {
    castellan("run");
    write(home.resolve(SOURCE), "a");
    write(home.resolve(SOURCE).resolveSibling(".A.java.swp"), "");
    write(home.resolve("server/modules/kafka/src/test/java/ATest.java"), "");
    write(home.resolve(".git/logs/HEAD"), "");

    assertEquals("", castellan("run").err());
    castellan("build");
    assertEquals(1, mavenRuns());
  }

  @Test
  void editDuringTheBuildIsAChange() throws Exception {
    // The pause outlasts a tick of the file system's clock.
    writeProgram("mvn", MAVEN.replace("mkdir", "sleep 0.05; printf b >" + SOURCE + "; mkdir"));
    castellan("run");

    assertEquals(WARNING, castellan("run").err());
    castellan("build");
    assertEquals(2, mavenRuns());
  }

  @Test
  void failedBuildLeavesTheOneBefore() throws Exception {
    castellan("run");
    write(home.resolve(SOURCE), "b");
    writeProgram("mvn", MAVEN + "exit 1\n");

    assertEquals(1, run("build").exitCode());
    assertEquals(WARNING, castellan("run").err());
  }

  @Test
  void releaseWithoutItsJarIsNotBuilt() throws Exception {
    try (MockReleaseDirectory release = new MockReleaseDirectory(dir.resolve("installed"))) {
      Path jar = release.home.resolve("lib/castellan-server.jar");
      Files.delete(jar);

      assertEquals(
          new ScriptResult(1, "", "castellan: " + jar + " is missing. Reinstall Castellan\n"),
          release.run("castellan", "run"));
    }
  }

  private ScriptResult run(String command) throws Exception {
    Map<String, String> environment =
        Map.of("JAVA_HOME", dir.toString(), "PATH", dir.resolve("bin") + ":/usr/bin:/bin");
    return new ShellScriptRunner(home.resolve("bin"), dir).run(environment, "castellan", command);
  }

  private ScriptResult castellan(String command) throws Exception {
    ScriptResult result = run(command);
    assertEquals(0, result.exitCode(), result::toString);
    return result;
  }

  private void shell(String line) throws Exception {
    assertEquals(
        0, new ProcessBuilder("sh", "-c", line).directory(home.toFile()).start().waitFor());
  }

  private String currentBuild() throws IOException {
    return Files.readString(home.resolve("server/target/dist/current")).strip();
  }

  private long mavenRuns() throws IOException {
    return Files.size(home.resolve("server/target/runs"));
  }

  private void writeProgram(String name, String text) throws IOException {
    assertTrue(write(dir.resolve("bin/" + name), text).toFile().setExecutable(true));
  }
}
