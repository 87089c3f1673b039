package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.logging.Logger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A JVM ignores an unusable archive, which would only make the other tests slow. */
class ClassArchivesTest {
  @TempDir Path directory;

  @BeforeEach
  void writeJar() throws IOException {
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar()))) {
      for (Class<?> program : List.of(EmptyProgram.class, LargerProgram.class)) {
        String file = program.getName().replace('.', '/') + ".class";
        out.putNextEntry(new JarEntry(file));
        Files.copy(TestResourceLocator.classes().resolve(file), out);
      }
    }
  }

  @Test
  void aProgramThatStartsOftenGetsAnArchiveUntilItsJarChanges() throws Exception {
    for (int build = 1; build <= 2; build++) {
      Files.setLastModifiedTime(jar(), FileTime.fromMillis(build * 60_000L));
      assertArchivedAfter(ClassArchives.STARTS_BEFORE_DUMP.get(0), EmptyProgram.class);
    }
  }

  @Test
  void aLaterArchiveAddsTheClassesOfLaterRuns() throws Exception {
    int first = ClassArchives.STARTS_BEFORE_DUMP.get(0);
    assertArchivedAfter(first, EmptyProgram.class);
    for (int start = first + 2; start < ClassArchives.STARTS_BEFORE_DUMP.get(1); start++) {
      assertTrue(runsFromArchive(EmptyProgram.class));
    }
    assertArchivedAfter(1, LargerProgram.class);
    assertTrue(runsFromArchive(EmptyProgram.class));
  }

  private void assertArchivedAfter(int starts, Class<?> program) throws Exception {
    for (int start = 0; start < starts; start++) {
      assertFalse(runsFromArchive(program));
    }
    ClassArchives.dumpDueArchives();
    assertTrue(runsFromArchive(program));
  }

  private Path jar() {
    return directory.resolve("program.jar");
  }

  private boolean runsFromArchive(Class<?> program) throws Exception {
    List<String> flags = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    flags.add("-Xlog:class+load");
    String main = program.getName();
    Process process =
        new ProcessBuilder(JavaCommandBuilder.command(flags, jar().toString(), main, List.of()))
            .start();
    String log = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), log);
    return log.contains(main + " source: shared objects file");
  }

  static final class EmptyProgram {
    public static void main(String[] args) {}
  }

  static final class LargerProgram {
    public static void main(String[] args) {
      Logger.getGlobal().info("Logging loads hundreds of classes");
    }
  }
}
