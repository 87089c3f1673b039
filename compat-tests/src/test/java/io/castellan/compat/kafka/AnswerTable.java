package io.castellan.compat.kafka;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Records a broker's responses by scenario, grouping consecutive API versions that got the same
 * response.
 */
final class AnswerTable {
  private record Told(int first, int last, String text) {}

  private final Map<String, List<Told>> answers = new LinkedHashMap<>();

  /** Records a response. Versions must be added in ascending order. */
  void say(String question, int version, String answer) {
    List<Told> told = answers.computeIfAbsent(question, any -> new ArrayList<>());
    int last = told.size() - 1;
    if (last >= 0 && told.get(last).text.equals(answer)) {
      told.set(last, new Told(told.get(last).first, version, answer));
    } else {
      told.add(new Told(version, version, answer));
    }
  }

  /** Formats the table. Each scenario starts with a line that begins with "? ". */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    answers.forEach(
        (question, answered) -> {
          text.append("? ").append(question).append('\n');
          answered.forEach(
              range ->
                  text.append("  v")
                      .append(range.first)
                      .append('-')
                      .append(range.last)
                      .append(": ")
                      .append(range.text)
                      .append('\n'));
        });
    return text.toString();
  }
}
