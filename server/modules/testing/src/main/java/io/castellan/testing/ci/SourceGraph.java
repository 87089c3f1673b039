package io.castellan.testing.ci;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Which Java sources name which classes and files. It reads their text, so it needs no build. */
final class SourceGraph {
  private static final Pattern COMMENT = Pattern.compile("\n *+(/\\*|\\*|//).*");
  private static final Pattern CLASS_NAME =
      Pattern.compile("(io\\.castellan[.a-z0-9]++)?[A-Z]\\w*");

  private final List<JavaSource> sources = new ArrayList<>();
  private final Map<String, Set<JavaSource>> usersByClass = new HashMap<>();
  private final Map<JavaSource, String> testCode = new HashMap<>();

  SourceGraph(Path root, List<String> files) throws IOException {
    for (String file : files) {
      JavaSource source = JavaSource.at(file).orElse(null);
      if (source != null && Files.exists(root.resolve(file))) {
        add(source, COMMENT.matcher(Files.readString(root.resolve(file))).replaceAll(""));
      }
    }
  }

  List<JavaSource> sources() {
    return sources;
  }

  /**
   * Returns these sources and those that name them, directly or through others. The search ends at
   * the main code of {@code server}: it assembles all modules, and would lead to every test.
   */
  Set<JavaSource> withUsers(Collection<JavaSource> start) {
    Set<JavaSource> found = new HashSet<>(start);
    Deque<JavaSource> pending = new ArrayDeque<>(start);
    while (!pending.isEmpty()) {
      for (JavaSource user : usersByClass.getOrDefault(pending.remove().className(), Set.of())) {
        if (found.add(user) && (user.isTestCode() || !user.module().equals("server"))) {
          pending.add(user);
        }
      }
    }
    return found;
  }

  /** Returns the test code in which a string ends with this path, or with a directory of it. */
  List<JavaSource> readers(String path) {
    List<String> names = List.of(path.split("/", -1));
    List<String> endings = new ArrayList<>();
    // A top-level directory, such as "bin", is mostly something else.
    for (int depth = Math.min(2, names.size()); depth <= names.size(); depth++) {
      endings.add(String.join("/", names.subList(0, depth)) + '"');
      endings.add(String.join("\", \"", names.subList(0, depth)) + "\")"); // As in Path.of.
    }
    return testCodeWith(endings);
  }

  List<JavaSource> testCodeWith(List<String> texts) {
    return testCode.entrySet().stream()
        .filter(code -> texts.stream().anyMatch(code.getValue()::contains))
        .map(Map.Entry::getKey)
        .toList();
  }

  private void add(JavaSource source, String code) {
    sources.add(source);
    String ownPackage = source.className().substring(0, source.className().lastIndexOf('.') + 1);
    Set<String> names = new HashSet<>(Set.of("package-info"));
    CLASS_NAME.matcher(code).results().forEach(name -> names.add(name.group()));
    for (String name : names) {
      String className = name.contains(".") ? name : ownPackage + name;
      usersByClass.computeIfAbsent(className, key -> new HashSet<>()).add(source);
    }
    if (source.isTestCode()) {
      testCode.put(source, code);
    }
  }
}
