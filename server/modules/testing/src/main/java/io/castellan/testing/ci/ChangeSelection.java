package io.castellan.testing.ci;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The tests, static checks and steps that some changed paths can affect. */
final class ChangeSelection {
  /** The paths that no row has. If there is one, everything must run. */
  final List<String> unknownPaths;

  final Map<String, Set<JavaSource>> testsByReason = new LinkedHashMap<>();
  final Set<JavaSource> tests = new HashSet<>();
  final Set<String> checkedModules = new TreeSet<>();
  final Set<String> steps = new TreeSet<>();

  ChangeSelection(List<AffectedRow> table, SourceGraph graph, List<String> changed) {
    unknownPaths =
        changed.stream()
            .filter(path -> table.stream().noneMatch(row -> row.paths().match(path)))
            .toList();

    Set<JavaSource> users =
        graph.withUsers(changed.stream().flatMap(path -> JavaSource.at(path).stream()).toList());
    users.forEach(source -> checkedModules.add(source.module()));
    select("They changed, or use a changed class", users);

    for (String path : changed) {
      if (!path.endsWith(".java")) {
        select("They read " + path, graph.withUsers(graph.readers(path)));
      }
    }
    for (AffectedRow row : table) {
      List<String> paths = changed.stream().filter(row.paths()::match).toList();
      if (row.always() || !paths.isEmpty()) {
        select(row.title() + (paths.isEmpty() ? "" : ", for " + paths.get(0)), row.testCode(graph));
        steps.addAll(row.steps());
      }
    }
    for (AffectedRow row : table) {
      if (row.isPrerequisite() && row.testCode(graph).stream().anyMatch(tests::contains)) {
        steps.addAll(row.steps());
      }
    }
  }

  private void select(String reason, Collection<JavaSource> sources) {
    Set<JavaSource> selected =
        sources.stream().filter(JavaSource::isTest).collect(Collectors.toSet());
    if (!selected.isEmpty()) {
      testsByReason.put(reason, selected);
      tests.addAll(selected);
    }
  }
}
