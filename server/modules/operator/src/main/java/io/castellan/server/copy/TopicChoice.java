package io.castellan.server.copy;

import io.castellan.server.config.ConfigException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The options that choose topics. */
public final class TopicChoice {
  public static final String SCHEMAS = "_schemas";

  /** A legal name is no pattern, although it may have dots. */
  private static final Pattern NAMES = Pattern.compile("[\\w.,-]+");

  @Option(
      names = "--topic",
      paramLabel = "NAME,…|REGEX",
      description = "The topics (default: all but those that start with __). May be repeated")
  List<String> included = new ArrayList<>();

  @Option(
      names = "--exclude",
      paramLabel = "NAME,…|REGEX",
      description = "Topics to leave out. May be repeated")
  List<String> excluded = new ArrayList<>();

  public boolean isEverything() {
    return included.isEmpty();
  }

  /** Returns whether it has names and no patterns. */
  public boolean isByName() {
    return !isEverything() && included.stream().allMatch(NAMES.asMatchPredicate());
  }

  /** Returns the topics that are given by name. */
  public Set<String> named() {
    return names(included);
  }

  /**
   * Returns the choice.
   *
   * @param onlyByName the topics that no pattern chooses
   */
  public Predicate<String> filter(Predicate<String> onlyByName) {
    Set<String> named = named();
    Predicate<String> matches = isEverything() ? name -> true : matcher(included);
    return matches
        .and(name -> named.contains(name) || !onlyByName.test(name))
        .and(matcher(excluded).negate());
  }

  /** Such topics, like tiering's metadata, describe the cluster that they are in. */
  public static boolean isInternal(String name) {
    return name.startsWith("__");
  }

  /** Kafka Streams deletes the records of such topics once it has processed them. */
  public static boolean isRepartition(String name) {
    return Stream.of(
            "-repartition", "-subscription-registration-topic", "-subscription-response-topic")
        .anyMatch(name::endsWith);
  }

  private static Set<String> names(List<String> values) {
    return values.stream()
        .filter(NAMES.asMatchPredicate())
        .flatMap(list -> Stream.of(list.split(",")))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Predicate<String> matcher(List<String> values) {
    try {
      return values.stream()
          .filter(NAMES.asMatchPredicate().negate())
          .map(regex -> Pattern.compile(regex).asMatchPredicate())
          .reduce(names(values)::contains, Predicate::or);
    } catch (PatternSyntaxException e) {
      throw new ConfigException(
          e.getPattern()
              + " is neither a topic's name nor a regular expression: "
              + e.getDescription());
    }
  }
}
