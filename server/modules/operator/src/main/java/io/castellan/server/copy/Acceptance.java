package io.castellan.server.copy;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.core.Difference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The option {@code --accept}. It prints a command's differences, and decides on its success. */
public final class Acceptance {
  public static final int MAX_ALIKE = 20;

  @Option(
      names = "--accept",
      paramLabel = "NAME",
      split = ",",
      description =
          "Succeed despite these differences, named as in the output. After the colon, a final * stands for any rest, as in 'group:test-*'")
  List<String> names = new ArrayList<>();

  private Predicate<Difference> implied = difference -> false;

  private int maxAlike = MAX_ALIKE;

  /** Prints every difference, as {@code --verbose} asks. */
  public void listAll() {
    maxAlike = Integer.MAX_VALUE;
  }

  /** Refuses a name that no difference can have. Call it before any work. */
  public void validate() {
    for (String name : names) {
      if (Stream.of(Difference.Kind.values()).noneMatch(new Difference(name, "")::is)) {
        throw new ConfigException(
            "--accept takes names that the command has printed in brackets, such as topic:orders, not '%s'"
                .formatted(name));
      }
    }
  }

  /** Also accepts what another option stands for, such as {@code --skip-gaps}. */
  public void imply(Predicate<Difference> accepted) {
    implied = implied.or(accepted);
  }

  public boolean accepts(Difference difference) {
    return implied.test(difference) || isNamed(difference);
  }

  /** Returns whether {@code --accept} itself covers a difference. */
  public boolean isNamed(Difference difference) {
    return names.stream()
        .anyMatch(name ->
            name.endsWith("*")
                ? difference.name().startsWith(name.substring(0, name.length() - 1))
                : difference.name().equals(name));
  }

  /** Returns the differences that fail the command. */
  public List<Difference> unaccepted(Collection<Difference> differences) {
    return differences.stream().filter(each -> !accepts(each)).distinct().toList();
  }

  /** Prints the differences and the option that accepts them. Returns whether all are accepted. */
  public boolean settle(Collection<Difference> differences, CopyReport report) {
    lines(differences.stream().filter(this::accepts).toList(), maxAlike)
        .forEach(each -> report.notice("Accepted: " + each));
    List<Difference> open = unaccepted(differences);
    lines(open, maxAlike).forEach(report::line);
    if (!open.isEmpty()) {
      report.line(
          "To accept %s, add --accept %s"
              .formatted(
                  open.size() == 1 ? "this difference" : "these differences",
                  open.stream().map(Difference::name).distinct().collect(Collectors.joining(","))));
    }
    return open.isEmpty();
  }

  /** Returns the first few differences of each name, since a topic may have thousands. */
  public static List<String> lines(List<Difference> differences) {
    return lines(differences, MAX_ALIKE);
  }

  private static List<String> lines(List<Difference> differences, int maxAlike) {
    List<String> lines = new ArrayList<>();
    differences.stream()
        .distinct()
        .collect(Collectors.groupingBy(Difference::name, LinkedHashMap::new, Collectors.toList()))
        .forEach((name, alike) -> {
          alike.stream().limit(maxAlike).forEach(each -> lines.add(each.toString()));
          if (alike.size() > maxAlike) {
            lines.add("[%s] And %d more.".formatted(name, alike.size() - maxAlike));
          }
        });
    return lines;
  }
}
