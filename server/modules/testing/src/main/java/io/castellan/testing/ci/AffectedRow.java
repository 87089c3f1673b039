package io.castellan.testing.ci;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A row of {@code .ci/affected.txt}, whose first lines explain the format. */
record AffectedRow(
    String title,
    boolean always,
    Globs paths,
    Globs tests,
    List<String> texts,
    List<String> steps) {
  static List<AffectedRow> parse(String table) {
    List<AffectedRow> rows = new ArrayList<>();
    for (String paragraph : table.split("\n\n", -1)) {
      List<String> lines = paragraph.lines().filter(line -> !line.startsWith("#")).toList();
      for (String line : lines) {
        if (!line.matches("always|(paths|tests|texts|steps) .+")) {
          throw new IllegalArgumentException("Cannot read this line of .ci/affected.txt: " + line);
        }
      }
      if (!lines.isEmpty()) {
        rows.add(
            new AffectedRow(
                paragraph.lines().findFirst().orElseThrow().replaceFirst("^# ", ""),
                lines.contains("always"),
                new Globs(words(lines, "paths ")),
                new Globs(words(lines, "tests ")),
                words(lines, "texts "),
                words(lines, "steps ")));
      }
    }
    return rows;
  }

  /** Whether the row only says which steps its tests need. */
  boolean isPrerequisite() {
    return !always && paths.patterns().isEmpty();
  }

  /** Returns the test code that the row names or that has one of its texts, with its users. */
  Set<JavaSource> testCode(SourceGraph graph) {
    List<JavaSource> named = new ArrayList<>(graph.testCodeWith(texts));
    // Those modules' tests cannot start a node.
    named.removeIf(source -> !source.isTest() || source.module().startsWith("server/modules/"));
    graph.sources().stream().filter(s -> s.isTestCode() && tests.match(s.id())).forEach(named::add);
    return graph.withUsers(named);
  }

  private static List<String> words(List<String> lines, String keyword) {
    return lines.stream()
        .filter(line -> line.startsWith(keyword))
        .flatMap(line -> List.of(line.substring(keyword.length()).split(" +")).stream())
        .toList();
  }
}
