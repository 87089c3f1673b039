package io.castellan.server.ops.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A value in a response of the management API. Reading never fails, because RabbitMQ omits a figure
 * until it has sampled it, and sends an empty list or string for other missing values.
 */
public record ApiValue(JsonNode json) {
  public ApiValue get(String field) {
    return new ApiValue(json.path(field));
  }

  /** Returns this value as text; empty if it is missing. */
  public String text() {
    return json.isContainerNode() ? json.toString() : json.isNull() ? "" : json.asText();
  }

  public String text(String field) {
    return get(field).text();
  }

  public boolean isTrue(String field) {
    return json.path(field).asBoolean();
  }

  public @Nullable Long number(String field) {
    return json.path(field).isNumber() ? json.path(field).longValue() : null;
  }

  /** Returns the rate per second of a counter in {@code message_stats}. */
  public double rate(String counter) {
    return json.path("message_stats").path(counter + "_details").path("rate").asDouble();
  }

  /** Returns the elements of this array. */
  public Stream<ApiValue> stream() {
    return json.isArray()
        ? StreamSupport.stream(json.spliterator(), false).map(ApiValue::new)
        : Stream.empty();
  }

  /** Converts the elements of this array. */
  public <T> List<T> map(Function<ApiValue, T> convert) {
    return stream().map(convert).toList();
  }
}
