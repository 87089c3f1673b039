package io.castellan.server.copy.mirror;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.copy.core.Difference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Shortens what would take a line for each partition, unless {@code --verbose} is given. */
record SurveySummary(boolean isVerbose) {
  private static final int LINES_PER_TOPIC = 3;
  private static final int NAMES = 10;

  /** Keeps one of a topic's many differences that have the same name, and counts the others. */
  List<Difference> fold(
      List<Difference> differences, Function<Difference, @Nullable String> topicOf) {
    Map<Object, List<Difference>> alike = new LinkedHashMap<>();
    for (Difference each : differences.stream().distinct().toList()) {
      String topic = isVerbose ? null : topicOf.apply(each);
      alike
          .computeIfAbsent(
              topic == null ? each : List.of(each.name(), topic), key -> new ArrayList<>())
          .add(each);
    }
    List<Difference> folded = new ArrayList<>();
    for (List<Difference> some : alike.values()) {
      Difference first = some.get(0);
      if (some.size() <= LINES_PER_TOPIC) {
        folded.addAll(some);
      } else {
        folded.add(
            new Difference(
                first.name(),
                "%s The topic has %s, which --verbose lists."
                    .formatted(first.text(), count(some.size() - 1L, "further difference"))));
      }
    }
    return folded;
  }

  String names(Collection<String> names) {
    return isVerbose || names.size() <= NAMES
        ? String.join(", ", names)
        : String.join(", ", names.stream().limit(NAMES).toList())
            + " and "
            + count((long) names.size() - NAMES, "other");
  }
}
