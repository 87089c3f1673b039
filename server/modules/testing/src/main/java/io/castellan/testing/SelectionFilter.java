package io.castellan.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Runs only the classes that {@code .ci/select} chose, if {@code castellan.selection} names its
 * directory. Unlike {@code -Dtest}, it keeps the includes of each of Surefire's executions.
 */
public final class SelectionFilter implements PostDiscoveryFilter {
  private final Predicate<String> selected = read(System.getProperty("castellan.selection", ""));

  @Override
  public FilterResult apply(TestDescriptor test) {
    List<UniqueId.Segment> path = test.getUniqueId().getSegments();
    return FilterResult.includedIf(path.size() < 2 || selected.test(path.get(1).getValue()));
  }

  static Predicate<String> read(String directory) {
    if (directory.isEmpty()) {
      return className -> true;
    }
    try {
      List<String> classes = Files.readAllLines(Path.of(directory, "tests"));
      // A test may launch its nested classes.
      return className -> classes.contains(className.replaceFirst("\\$.*", ""));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
