package io.castellan.testing.ci;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks {@code .ci/affected.txt} against the sources. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AffectedTableTest {
  private static final Path ROOT = Path.of("../../..");

  private final List<String> files = new ArrayList<>();
  private final Set<String> problems = new TreeSet<>();
  private final List<AffectedRow> table;
  private final SourceGraph graph;
  private final Map<AffectedRow, Set<JavaSource>> testCode;

  AffectedTableTest() throws IOException {
    addFiles(ROOT);
    table = AffectedRow.parse(Files.readString(ROOT.resolve(".ci/affected.txt")));
    graph = new SourceGraph(ROOT, files);
    testCode = table.stream().collect(toMap(row -> row, row -> row.testCode(graph)));
  }

  @AfterEach
  void reportProblems() {
    List<String> found = List.copyOf(problems);
    problems.clear();
    assertEquals(List.of(), found, "Correct .ci/affected.txt");
  }

  @Test
  void namesOnlyWhatExists() {
    List<String> classes =
        graph.sources().stream().filter(JavaSource::isTestCode).map(JavaSource::id).toList();
    String steps = "dist|install-(debian|npm|conda)|lint-(shell|console|scenarios)";
    for (AffectedRow row : table) {
      row.paths().patterns().forEach(path -> require(matchesAny(path, files), "No path " + path));
      row.tests().patterns().forEach(test -> require(matchesAny(test, classes), "No test " + test));
      row.steps().forEach(step -> require(step.matches(steps), "No step " + step));
      for (String text : row.texts()) {
        require(
            graph.testCodeWith(List.of(text)).stream().anyMatch(JavaSource::isTest),
            "No test contains " + text);
      }
    }
  }

  @Test
  void everyTestHasARowUnlessItsModuleRunsEverything() {
    Set<JavaSource> selectable = selectedBy(table.stream().filter(row -> !row.isPrerequisite()));
    for (JavaSource test : graph.sources()) {
      if (test.isTest() && !selectable.contains(test)) {
        require(rows(test.module() + "/src/main/java/A.java").isEmpty(), "No row has " + test.id());
      }
    }
  }

  /** The module {@code server} depends on all others, so each row names a part of its tests. */
  @Test
  void packageSelectsAllTestsOfItsModuleAndOfTheModulesThatUseIt() {
    Map<String, List<JavaSource>> testsByModule =
        graph.sources().stream().filter(JavaSource::isTest).collect(groupingBy(JavaSource::module));
    Map<String, List<String>> packages =
        files.stream()
            .filter(file -> file.contains("/src/main/java/"))
            .collect(groupingBy(file -> file.substring(0, file.lastIndexOf('/'))));
    for (List<String> paths : packages.values()) {
      List<AffectedRow> rows = rows(paths.get(0));
      if (!rows.isEmpty()) {
        Set<JavaSource> selected = selectedBy(rows.stream());
        graph.withUsers(paths.stream().flatMap(p -> JavaSource.at(p).stream()).toList()).stream()
            .filter(user -> !user.isTestCode() && !user.module().equals("server"))
            .map(JavaSource::module)
            .distinct()
            .filter(module -> !selected.containsAll(testsByModule.getOrDefault(module, List.of())))
            .forEach(module -> problems.add(paths.get(0) + " omits tests of " + module));
      }
    }
  }

  /** The rows choose those, which they cannot if the harness names a class of the module. */
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "zookeeper", "amqp", "schemas", "console"})
  void noModuleLeadsToMostCompatibilityTests(String module) {
    Predicate<JavaSource> isCompat = test -> test.isTest() && test.module().equals("compat-tests");
    List<JavaSource> code =
        graph.sources().stream()
            .filter(source -> source.module().endsWith("/" + module) && !source.isTestCode())
            .toList();
    long reached = graph.withUsers(code).stream().filter(isCompat).count();
    long all = graph.sources().stream().filter(isCompat).count();
    require(reached < all / 2, module + " leads to " + reached + " of " + all + " tests");
  }

  @Test
  void shellScriptsSelectShellCheck() throws IOException {
    for (String file : files) {
      if (!file.endsWith(".java") && !rows(file).isEmpty()) {
        String text = Files.readString(ROOT.resolve(file), StandardCharsets.ISO_8859_1);
        require(
            !text.matches("(?s)(#![^\n]*sh\n|# shellcheck).*")
                || rows(file).stream().anyMatch(row -> row.steps().contains("lint-shell")),
            file + " lacks lint-shell");
      }
    }
  }

  @Test
  void classesThatJUnitLoadsForEveryTestRunEverything() throws IOException {
    for (String services : files) {
      if (services.contains("/META-INF/services/org.junit.")) {
        for (String className : Files.readAllLines(ROOT.resolve(services))) {
          files.stream()
              .filter(file -> file.endsWith(className.replace('.', '/') + ".java"))
              .forEach(file -> require(rows(file).isEmpty(), file + " must have no row"));
        }
      }
    }
  }

  private List<AffectedRow> rows(String path) {
    return table.stream().filter(row -> row.paths().match(path)).toList();
  }

  private Set<JavaSource> selectedBy(Stream<AffectedRow> rows) {
    Set<JavaSource> selected = new HashSet<>();
    rows.forEach(row -> selected.addAll(testCode.getOrDefault(row, Set.of())));
    return selected;
  }

  private void require(boolean condition, String problem) {
    if (!condition) {
      problems.add(problem);
    }
  }

  private static boolean matchesAny(String pattern, List<String> names) {
    return names.stream().anyMatch(new Globs(List.of(pattern.replaceFirst("^!", "")))::match);
  }

  private void addFiles(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        String path = ROOT.relativize(entry).toString();
        if (Files.isRegularFile(entry)) {
          files.add(path);
        } else if (Files.isDirectory(entry)
            && !path.matches("\\.git|data|logs|tools|(.*/)?target")) {
          addFiles(entry);
        }
      }
    }
  }
}
