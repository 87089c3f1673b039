package io.castellan.testing.ci;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Reads and writes the files of a selection's directory, which {@code .ci/select} describes. */
public final class SelectionMain {
  private SelectionMain() {}

  public static void main(String[] args) throws IOException {
    Path root = Path.of("").toRealPath();
    Path directory = Path.of(args[0]);
    List<String> changed = Files.readAllLines(directory.resolve("changed"));
    SourceGraph graph = new SourceGraph(root, Files.readAllLines(directory.resolve("files")));
    List<AffectedRow> table = AffectedRow.parse(Files.readString(root.resolve(".ci/affected.txt")));
    ChangeSelection selection = new ChangeSelection(table, graph, changed);

    if (!selection.unknownPaths.isEmpty()) {
      String paths = String.join("\n  ", selection.unknownPaths);
      Files.writeString(
          directory.resolve("reasons"),
          "Everything runs, because .ci/affected.txt has no row for:\n  " + paths + "\n");
      return;
    }
    Files.write(directory.resolve("reasons"), reasons(selection));
    Files.write(directory.resolve("steps"), selection.steps);
    Files.write(
        directory.resolve("tests"),
        selection.tests.stream().map(JavaSource::className).sorted().toList());
    Files.write(directory.resolve("arguments"), mavenArguments(selection, changed, directory));
    for (String module : graph.sources().stream().map(JavaSource::module).distinct().toList()) {
      if (!selection.checkedModules.contains(module)) {
        Path marker = directory.resolve("unchecked" + root.resolve(module)).resolve("skip");
        Files.createDirectories(marker.getParent());
        Files.createFile(marker);
      }
    }
  }

  private static List<String> mavenArguments(
      ChangeSelection selection, List<String> changed, Path directory) {
    Set<String> modules = new TreeSet<>(selection.checkedModules);
    selection.tests.forEach(test -> modules.add(test.module()));
    String changedNames =
        changed.stream()
            .filter(path -> path.endsWith(".java"))
            .map(path -> path.substring(path.lastIndexOf('/') + 1))
            .distinct()
            .collect(Collectors.joining("|"));
    List<String> arguments = new ArrayList<>(List.of("-pl", String.join(",", modules), "-am"));
    arguments.add("-Dcastellan.selection=" + directory);
    arguments.add("-DspotlessFiles=.*/(" + changedNames + ")");
    if (!selection.steps.contains("dist")) {
      arguments.add("-DskipDist");
    }
    return arguments;
  }

  private static List<String> reasons(ChangeSelection selection) {
    List<String> lines = new ArrayList<>();
    selection.testsByReason.forEach((reason, tests) -> lines.add(reason + "\n  " + summary(tests)));
    lines.add("Test classes in all: " + summary(selection.tests));
    lines.add("Static checks: " + listed(selection.checkedModules));
    lines.add("Other steps: " + listed(selection.steps));
    return lines;
  }

  /** Names a few tests, and counts many by their module. */
  private static String summary(Set<JavaSource> tests) {
    if (tests.size() <= 5) {
      return listed(tests.stream().map(JavaSource::id).collect(Collectors.toSet()));
    }
    return tests.stream()
        .collect(Collectors.groupingBy(JavaSource::module, TreeMap::new, Collectors.counting()))
        .entrySet()
        .stream()
        .map(module -> module.getValue() + " in " + module.getKey())
        .collect(Collectors.joining(", "));
  }

  private static String listed(Set<String> names) {
    return names.isEmpty() ? "none" : String.join(", ", new TreeSet<>(names));
  }
}
