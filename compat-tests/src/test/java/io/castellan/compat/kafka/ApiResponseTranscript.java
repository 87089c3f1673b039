package io.castellan.compat.kafka;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Records a broker's responses by scenario, grouping consecutive API versions that got the same
 * response.
 */
final class ApiResponseTranscript {
  private record VersionRange(int first, int last, String text) {}

  private final Map<String, List<VersionRange>> responses = new LinkedHashMap<>();

  /**
   * Records the response to a scenario in one API version. For each scenario, the API versions must
   * be added in ascending order.
   */
  void add(String scenario, int version, String response) {
    List<VersionRange> ranges = responses.computeIfAbsent(scenario, key -> new ArrayList<>());
    int last = ranges.size() - 1;
    if (last >= 0 && ranges.get(last).text.equals(response)) {
      ranges.set(last, new VersionRange(ranges.get(last).first, version, response));
    } else {
      ranges.add(new VersionRange(version, version, response));
    }
  }

  /**
   * Formats the recorded responses as text. Each test scenario has a heading line that starts with
   * "? ", followed by one line per range of API versions.
   */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    responses.forEach((scenario, ranges) -> {
      text.append("? ").append(scenario).append('\n');
      ranges.forEach(range ->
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
