package io.castellan.server.kafka.common;

import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import org.jspecify.annotations.Nullable;

/**
 * The lag of a group on one partition.
 *
 * @param log null if no leader reported it
 */
public record GroupLag(
    String group, TopicPartition partition, Position position, @Nullable LogRange log) {

  public boolean isKnown() {
    return log != null;
  }

  /** Returns the number of unread records, or 0 if it is not known. */
  public long records() {
    return log == null ? 0 : position.lag(log);
  }

  public GroupLag withLog(@Nullable LogRange range) {
    return new GroupLag(group, partition, position, range);
  }
}
