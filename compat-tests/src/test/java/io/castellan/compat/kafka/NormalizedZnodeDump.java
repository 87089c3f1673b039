package io.castellan.compat.kafka;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Converts a Kafka cluster's znodes to normalized lines, so that two clusters that ran the same
 * operations give the same lines. There is one line per znode, and one per JSON value with its key
 * path.
 */
final class NormalizedZnodeDump {
  private static final JsonFactory JSON = new JsonFactory();

  /** JSON keys whose values differ on every run or depend on which broker the client contacted. */
  private static final Set<String> VARYING_KEYS =
      Set.of("timestamp", "topic_id", "id", "block_start", "block_end", "broker");

  /** Matches the replica assignment and leaders of internal topics, which are chosen at random. */
  private static final Pattern RANDOM_ASSIGNMENT =
      Pattern.compile(
          "/brokers/topics/__.* /(partitions/.*/\\d+|isr/\\d+|leader|leader_epoch) = .*");

  private static final Pattern PORT = Pattern.compile("\\b[1-3]\\d{4}\\b");

  private NormalizedZnodeDump() {}

  /**
   * Normalizes the output of {@link io.castellan.compat.client.ZnodeTreePrinter}.
   *
   * @return the lines in path order
   */
  static List<String> lines(List<String> dumped) {
    List<String> lines = new ArrayList<>();
    for (String line : dumped) {
      String[] fields = line.split("\t", 4);
      lines.add(fields[0] + " " + fields[1] + " " + fields[2]);
      if (!fields[3].isEmpty()) {
        addValues(fields[0], fields[3], lines);
      }
    }
    return lines;
  }

  private static void addValues(String path, String data, List<String> lines) {
    List<String> values = new ArrayList<>();
    try (JsonParser parser = JSON.createParser(data)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token.isStructStart() || token.isScalarValue()) {
          String keys = parser.getParsingContext().pathAsPointer().toString();
          String name = keys.substring(keys.lastIndexOf('/') + 1);
          String text = PORT.matcher(parser.getText()).replaceAll("PORT");
          values.add(
              path
                  + " "
                  + keys
                  + " = "
                  + (VARYING_KEYS.contains(name) ? name : text)
                  + (token == JsonToken.VALUE_STRING ? " (text)" : ""));
        }
      }
    } catch (JsonParseException notJson) {
      values.clear();
      values.add(path + " = " + data);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    values.stream()
        .map(value ->
            RANDOM_ASSIGNMENT.matcher(value).matches() ? value.replaceAll("\\d+$", "drawn") : value)
        .sorted()
        .forEach(lines::add);
  }
}
