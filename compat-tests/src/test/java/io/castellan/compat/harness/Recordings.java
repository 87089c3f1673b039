package io.castellan.compat.harness;

import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * The original servers' answers to the parity tests, which are committed in {@code
 * src/test/recordings} so that CI starts only Castellan. The full matrix asks the original again,
 * and fails if a recording is outdated. {@code -Dcastellan.record=true} writes the recordings.
 *
 * <p>A recording's name has the scenario and the release that answered, such as {@code
 * kafka/tools-3.9.2}. Its text must be the same on every machine: no ports, paths, times or random
 * ids.
 */
public final class Recordings {
  enum Mode {
    REPLAY,
    VERIFY,
    RECORD
  }

  private static final String REMEDY = ". Run the test with -Dcastellan.record=true";

  private Recordings() {}

  /**
   * Asserts that Castellan's transcript equals the original's.
   *
   * @param prompt the text that starts each step of a transcript
   */
  public static void assertMatch(
      String name, String prompt, Callable<String> original, Callable<String> castellan)
      throws Exception {
    CliTranscriptAssertions.assertEqual(prompt, text(name, original), castellan.call());
  }

  /** Returns the original's answers, none of which may contain a line break. */
  public static List<String> lines(String name, Callable<List<String>> original) throws Exception {
    return text(name, () -> String.join("\n", original.call()) + "\n").lines().toList();
  }

  /** Returns the original's answer. */
  public static String text(String name, Callable<String> original) throws Exception {
    if (MetadataMode.isKraft()) {
      // The launchers then start other releases than those that were recorded.
      return original.call();
    }
    Path directory = CastellanLauncher.home().resolve("compat-tests/src/test/recordings");
    return text(mode(), directory.resolve(name + ".txt"), original);
  }

  static String text(Mode mode, Path file, Callable<String> original) throws Exception {
    if (mode == Mode.REPLAY) {
      if (!Files.exists(file)) {
        throw new AssertionError(file + " does not exist" + REMEDY);
      }
      return Files.readString(file);
    }
    String answer = original.call();
    if (mode == Mode.RECORD) {
      Files.createDirectories(file.resolveSibling(""));
      Files.writeString(file, answer);
    } else if (Files.exists(file) && !Files.readString(file).equals(answer)) {
      // Combinations that only the full matrix runs have no recording.
      throw new AssertionError(
          file + " is outdated" + REMEDY + "\n" + firstDifference(Files.readString(file), answer));
    }
    return answer;
  }

  private static Mode mode() {
    if (Boolean.getBoolean("castellan.record")) {
      return Mode.RECORD;
    }
    return CompatibilityMatrix.isFull() ? Mode.VERIFY : Mode.REPLAY;
  }

  private static String firstDifference(String recorded, String answer) {
    String[] before = (recorded + "\n(end)").split("\n", -1);
    String[] now = (answer + "\n(end)").split("\n", -1);
    int line = Arrays.mismatch(before, now);
    return "Line " + (line + 1) + " was: " + before[line] + "\nIt is now: " + now[line];
  }
}
