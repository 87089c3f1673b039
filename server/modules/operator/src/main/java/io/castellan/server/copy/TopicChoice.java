package io.castellan.server.copy;

import io.castellan.server.config.ConfigException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
  private static final Pattern NAMES = Pattern.compile("[\\w.,\\s-]+");

  /** As a regular expression, {@code orders*} repeats the s. */
  private static final Pattern GLOB = Pattern.compile("[\\w.-]*[\\w-]\\*");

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

  public boolean isSelective() {
    return !included.isEmpty() || !excluded.isEmpty();
  }

  /** Returns what may not do what the operator meant, given the topics that exist. */
  public List<String> warnings(Set<String> topics) {
    return Stream.concat(
            warnings("--topic", included, topics, false).stream(),
            warnings("--exclude", excluded, topics, true).stream())
        .toList();
  }

  static List<String> warnings(
      String option, List<String> values, Set<String> topics, boolean checksNames) {
    List<String> found = new ArrayList<>();
    for (String value : values) {
      if (GLOB.matcher(value).matches()) {
        found.add(
            "Warning: %s %s is a regular expression. For the topics that start so, write %s.*"
                .formatted(option, value, value.substring(0, value.length() - 1)));
      } else if (!NAMES.matcher(value).matches()
          && topics.stream().noneMatch(matcher(List.of(value)))) {
        found.add("Warning: " + option + " " + value + " matches no topic.");
      }
    }
    names(checksNames ? values : List.of()).stream()
        .filter(name -> !topics.contains(name))
        .forEach(name -> found.add("Warning: " + option + " " + name + " matches no topic."));
    return found;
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

  /** Such a name suggests that an application keeps its position there, as Connect does. */
  public static boolean suggestsPositions(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    return (lower.contains("offset") || lower.contains("checkpoint"))
        && !isRepartition(name)
        && !name.endsWith("-changelog");
  }

  /** Such a name suggests that an application takes the topic's records for work that is done. */
  public static boolean holdsProgress(String name) {
    return suggestsPositions(name) || name.endsWith("-changelog");
  }

  private static Set<String> names(List<String> values) {
    return values.stream()
        .filter(NAMES.asMatchPredicate())
        .flatMap(list -> Stream.of(list.split("[,\\s]+")))
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Takes lists of names, and regular expressions. */
  static Predicate<String> matcher(List<String> values) {
    for (String value : values) {
      if (value.isBlank() || value.startsWith("--")) {
        throw new ConfigException(
            "'" + value + "' is given as a topic. Is a shell variable not set?");
      }
    }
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
