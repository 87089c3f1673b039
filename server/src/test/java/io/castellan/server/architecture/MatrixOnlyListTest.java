package io.castellan.server.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** No test leaves CI without an entry and a reason in {@code .ci/matrix-only.txt}. */
class MatrixOnlyListTest {
  private static final Pattern MARK =
      Pattern.compile("(?ms)^ *@FullMatrix$.*?^ *(?:(?:\\w+ )*class |\\w[\\w<>.?, ]* (\\w+)\\()");
  private static final Pattern BRANCH = Pattern.compile("CompatibilityMatrix(\\.|::|#)\\w");

  @Test
  void listMatchesTheSources() throws IOException {
    Set<String> found = new TreeSet<>();
    for (Path file : SourceTreeHygieneTest.FILES) {
      String name = String.valueOf(file.getFileName()).replace(".java", "");
      if (file.toString().contains("/src/test/java/") && !name.equals(getClass().getSimpleName())) {
        String source = Files.readString(file);
        assertFalse(
            source.contains("\"castellan.matrix\""), name + " must use CompatibilityMatrix");
        found.addAll(entries(name, source));
      }
    }
    Set<String> listed = new TreeSet<>();
    for (String group : Files.readString(Path.of("../.ci/matrix-only.txt")).split("\n\n", -1)) {
      assertTrue(group.startsWith("# "), "No reason for " + group);
      group
          .lines()
          .filter(line -> !line.startsWith("#"))
          .forEach(line -> listed.addAll(List.of(line.split(" "))));
    }

    assertEquals(
        List.of(),
        found.stream().filter(entry -> !listed.contains(entry)).toList(),
        "Add these to .ci/matrix-only.txt");
    assertEquals(
        List.of(),
        listed.stream().filter(entry -> !found.contains(entry)).toList(),
        "Remove these from .ci/matrix-only.txt");
  }

  @Test
  void findsEachWayOutOfCi() {
    String source =
        """
        @FullMatrix
        @Tag("slow")
        final class A {
          @FullMatrix
          @ValueSource(
              ints = {1, 2})
          void marked(int n) {}

          /** See {@link CompatibilityMatrix#sample}. */
          void sampled() {
            CompatibilityMatrix.sample(CompatibilityMatrix.isFull());
          }
        }
        """;
    assertEquals(Set.of("A", "A.marked", "A/2"), entries("A", source));
  }

  private static Set<String> entries(String name, String source) {
    Set<String> entries = new TreeSet<>();
    if (source.contains("Matrix")) {
      String code = source.replaceAll("(?m)^ *(/\\*|\\*|//).*", "");
      for (Matcher mark = MARK.matcher(code); mark.find(); ) {
        entries.add(mark.group(1) == null ? name : name + "." + mark.group(1));
      }
      long branches = BRANCH.matcher(code).results().count();
      if (branches > 0) {
        entries.add(name + "/" + branches);
      }
    }
    return entries;
  }
}
