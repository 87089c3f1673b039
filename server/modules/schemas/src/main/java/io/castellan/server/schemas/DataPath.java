package io.castellan.server.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The place that a decoder or encoder has reached in one record. It names the field in errors, and
 * enforces the limits on nesting and on the number of values.
 */
public final class DataPath {
  /** Text that comes from the schema counts too, since a short record can repeat it very often. */
  private static final int CHARS_PER_VALUE = 64;

  /** Field names and array indexes. */
  private final List<Object> steps = new ArrayList<>();

  private long values;

  public void enter(String field) {
    countText(field.length());
    push(field);
  }

  public void enter(int index) {
    push(index);
  }

  public void leave() {
    steps.remove(steps.size() - 1);
  }

  public int depth() {
    return steps.size();
  }

  /**
   * Goes back to an earlier depth after a failed attempt. What the attempt counted stays counted.
   */
  public void unwind(int depth) {
    steps.subList(depth, steps.size()).clear();
  }

  public void count(long more) {
    values += more;
    if (values > SchemaLimits.MAX_VALUES) {
      throw error("the record has more than " + SchemaLimits.MAX_VALUES + " values");
    }
  }

  public void countText(int chars) {
    count(chars / CHARS_PER_VALUE);
  }

  public InvalidDataException error(String reason) {
    if (steps.isEmpty()) {
      return new InvalidDataException(
          Character.toUpperCase(reason.charAt(0)) + reason.substring(1));
    }
    StringBuilder path = new StringBuilder();
    for (Object step : steps) {
      if (path.length() > 150) {
        path.append("...");
        break;
      }
      if (step instanceof String name) {
        path.append(path.isEmpty() ? "" : ".").append(name, 0, Math.min(name.length(), 150));
      } else {
        path.append('[').append(step).append(']');
      }
    }
    return new InvalidDataException("Field " + path + ": " + reason);
  }

  public InvalidDataException expected(String what, JsonNode found) {
    String text = found.isObject() ? "an object" : found.isArray() ? "an array" : found.asText();
    text = text.length() > 40 ? text.substring(0, 40) + "..." : text;
    return error(
        "expected " + what + ", but found " + (found.isTextual() ? '"' + text + '"' : text));
  }

  public InvalidDataException expectedOneOf(Stream<String> choices, JsonNode found) {
    List<String> first = choices.limit(11).map(SchemaLimits::abbreviate).toList();
    return expected(
        "one of "
            + (first.size() > 10
                ? String.join(", ", first.subList(0, 10)) + ", ..."
                : String.join(", ", first)),
        found);
  }

  private void push(Object step) {
    count(1);
    if (steps.size() == SchemaLimits.MAX_DEPTH) {
      throw error("the record is nested more than " + SchemaLimits.MAX_DEPTH + " deep");
    }
    steps.add(step);
  }
}
