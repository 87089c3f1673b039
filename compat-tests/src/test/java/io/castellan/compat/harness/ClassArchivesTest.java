package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A JVM ignores an unusable archive, which would only make the other tests slow. */
class ClassArchivesTest {
  private static final String MAIN = EmptyProgram.class.getName();

  @Test
  void aProgramThatStartsOftenGetsAnArchiveUntilItsJarChanges(@TempDir Path directory)
      throws Exception {
    Path jar = directory.resolve("program.jar");
    String file = MAIN.replace('.', '/') + ".class";
    assertEquals(
        0,
        ToolProvider.findFirst("jar")
            .orElseThrow()
            .run(
                System.out,
                System.err,
                "cf",
                jar.toString(),
                "-C",
                TestResourceLocator.classes().toString(),
                file));
    for (int build = 1; build <= 2; build++) {
      Files.setLastModifiedTime(jar, FileTime.fromMillis(build * 60_000L));
      for (int start = 0; start < ClassArchives.STARTS_BEFORE_DUMP; start++) {
        assertFalse(runsFromArchive(jar));
      }
      ClassArchives.dumpDueArchives();
      assertTrue(runsFromArchive(jar));
    }

    // Another program borrows that archive, and still lists its classes for one of its own.
    for (int start = 0; start < ClassArchives.STARTS_BEFORE_DUMP; start++) {
      assertTrue(runsFromArchive(jar, "--zoo-cfg"));
    }
    ClassArchives.dumpDueArchives();
    assertNotEquals(
        ClassArchives.flags(jar.toString(), MAIN, List.of()),
        ClassArchives.flags(jar.toString(), MAIN, List.of("--zoo-cfg")));
    assertEquals(1, ClassArchives.flags(jar.toString(), MAIN, List.of("--zoo-cfg")).size());
    assertTrue(runsFromArchive(jar, "--zoo-cfg"));
  }

  @Test
  void theScriptsOfAFixtureUseTheSharedArchive(@TempDir Path directory) throws Exception {
    var tool =
        new ProcessBuilder(
            BinScriptsFixture.create(directory).command("kafka-storage.sh", "random-uuid"));
    tool.environment().put("CASTELLAN_TOOL_OPTS", "-Xlog:class+load");

    assertTrue(loadsFromArchive(tool, "io.castellan.server.cli.Terminal"));
  }

  private static boolean runsFromArchive(Path jar, String... arguments) throws Exception {
    List<String> flags = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    flags.add("-Xlog:class+load");
    return loadsFromArchive(
        new ProcessBuilder(
            JavaCommandBuilder.command(flags, jar.toString(), MAIN, List.of(arguments))),
        MAIN);
  }

  private static boolean loadsFromArchive(ProcessBuilder program, String name) throws Exception {
    Process process = program.start();
    String log = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), log);
    return log.contains(name + " source: shared objects file");
  }

  static final class EmptyProgram {
    public static void main(String[] args) {}
  }
}
