package io.castellan.server.copy;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import picocli.CommandLine.Option;

/** The option that names the topics in which applications keep their progress. */
public final class PositionChoice {
  @Option(
      names = "--positions",
      paramLabel = "NAME,…|REGEX",
      description =
          "Topics in which applications keep their progress, and which must never be ahead of the others. Those with offset or checkpoint in their names are such already")
  List<String> given = new ArrayList<>();

  public boolean isGiven() {
    return !given.isEmpty();
  }

  public Predicate<String> matcher() {
    return TopicChoice.matcher(given).or(TopicChoice::suggestsPositions);
  }

  /** Takes the topics that exist. */
  public List<String> warnings(Set<String> topics) {
    return TopicChoice.warnings("--positions", given, topics, true);
  }
}
