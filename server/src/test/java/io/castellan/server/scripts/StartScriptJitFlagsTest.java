package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the options for the JIT compiler that the start scripts pass. */
@EnabledOnOs({OS.LINUX, OS.MAC})
class StartScriptJitFlagsTest {
  private static final String FILE_NAME = "castellan-jit-commands";
  private static final Path COMMAND_FILE = ShellScriptRunner.projectBin().resolve(FILE_NAME);

  @Test
  void serverGetsCommandFileFromInstallationWithSpaceInPath(@TempDir Path dir) throws Exception {
    try (MockReleaseDirectory release = new MockReleaseDirectory(dir)) {
      release.succeed("castellan", "run");

      String option = "-XX:CompileCommandFile=" + release.home.resolve("bin").resolve(FILE_NAME);
      assertTrue(release.arguments().contains(option), release.arguments().toString());
    }
  }

  /** The JVM prints invalid commands, and valid ones that precede "quiet", to standard output. */
  @Test
  void jvmAcceptsCommandFileSilently(@TempDir Path dir) throws Exception {
    Path output = dir.resolve("output");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process =
        new ProcessBuilder(java, "-XX:CompileCommandFile=" + COMMAND_FILE, "-version")
            .redirectOutput(output.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();

    assertEquals(0, process.waitFor());
    assertEquals("", Files.readString(output));
  }

  /**
   * The JVM silently ignores a pattern that matches no method, so renaming a method would otherwise
   * go unnoticed. The JDK's own classes differ between its releases, and are not checked.
   */
  @Test
  void everyCommandMatchesAMethodOrPackage() throws Exception {
    List<String> patterns =
        Files.readAllLines(COMMAND_FILE).stream()
            .filter(line -> !line.startsWith("#") && line.contains(" io."))
            .map(line -> line.split(" ", -1)[1])
            .toList();

    assertFalse(patterns.isEmpty());
    ClassLoader loader = getClass().getClassLoader();
    for (String pattern : patterns) {
      String[] classAndMethod = pattern.split("::", 2);
      if (classAndMethod[0].endsWith(".*")) {
        String directory = classAndMethod[0].replace(".*", "").replace('.', '/');
        assertNotNull(loader.getResource(directory), pattern);
      } else {
        Class<?> type = Class.forName(classAndMethod[0], false, loader);
        String methodRegex = classAndMethod[1].replace("*", ".*");
        assertTrue(
            Stream.of(type.getDeclaredMethods())
                .anyMatch(method -> method.getName().matches(methodRegex)),
            pattern);
      }
    }
  }
}
