package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.ErrorCode;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * How often a {@link WireWriter} has written each error code. As in Apache Kafka's {@code
 * ErrorsPerSec}, every error code field counts, whether it belongs to the response, a topic or a
 * partition.
 */
public final class ErrorCounts {
  private int successes;
  private @Nullable Map<ErrorCode, Integer> errors;

  void add(short code) {
    if (code == 0) {
      successes++;
    } else {
      add(ErrorCode.forCode(code), 1);
    }
  }

  private void add(ErrorCode error, int count) {
    if (errors == null) {
      errors = new EnumMap<>(ErrorCode.class);
    }
    errors.merge(error, count, Integer::sum);
  }

  /** Adds the counts of a part that was encoded separately. */
  public void addAll(ErrorCounts other) {
    successes += other.successes;
    other.forEachError(this::add);
  }

  /** Returns the count of {@code NONE}. */
  public int successes() {
    return successes;
  }

  /** Passes each other code and its count to the action. */
  public void forEachError(ObjIntConsumer<ErrorCode> action) {
    if (errors != null) {
      errors.forEach(action::accept);
    }
  }
}
