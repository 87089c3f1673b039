package io.castellan.server.fuzz;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets Jazzer drive a {@link FuzzTarget}; see the {@code fuzz} profile in server/pom.xml. Jazzer
 * finds these methods by name, so this class needs no compile-time dependency on Jazzer.
 */
public final class JazzerEntryPoint {
  /**
   * The extra heap allocation, in bytes per input byte, that a fuzz target is allowed under Jazzer.
   * Jazzer's hooks on string comparisons and map lookups allocate memory too.
   */
  private static final int HOOK_BYTES_PER_BYTE = 16 * 1024;

  private static @Nullable FuzzRunner runner;

  private JazzerEntryPoint() {}

  /**
   * Loads the target and adds its seeds to the corpus, which Jazzer reads afterwards.
   *
   * @param args the target's simple class name, which also names the corpus directory
   */
  public static void fuzzerInitialize(String[] args) throws Exception {
    Constructor<?> constructor = Class.forName(classNamed(args[0])).getDeclaredConstructor();
    constructor.setAccessible(true);
    Path scratch = Files.createTempDirectory("castellan-fuzz");
    scratch.toFile().deleteOnExit();
    runner = new FuzzRunner((FuzzTarget) constructor.newInstance(), scratch, HOOK_BYTES_PER_BYTE);
    Path corpus = Files.createDirectories(Path.of(args[0]));
    List<byte[]> seeds = runner.seeds();
    for (int i = 0; i < seeds.size(); i++) {
      Files.write(corpus.resolve("seed-" + i), seeds.get(i));
    }
  }

  /** Runs the fuzz target on one input from Jazzer. */
  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    Objects.requireNonNull(runner).accepts(input);
  }

  /** Searches the test classes of every module, which are directories on the class path. */
  private static String classNamed(String simpleName) throws IOException {
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      Path root = Path.of(entry);
      try (Stream<Path> files = Files.isDirectory(root) ? Files.walk(root) : Stream.empty()) {
        Path file = files.filter(f -> f.endsWith(simpleName + ".class")).findFirst().orElse(null);
        if (file != null) {
          return root.relativize(file.resolveSibling(simpleName))
              .toString()
              .replace(File.separator, ".");
        }
      }
    }
    throw new IOException("No fuzz target " + simpleName + "; set -Dfuzz to a *FuzzTest class");
  }
}
