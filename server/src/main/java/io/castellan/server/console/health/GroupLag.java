package io.castellan.server.console.health;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A group's lag in records, summed over its topics.
 *
 * @param growth by how much the lag has grown during {@link #GROWTH_WINDOW}; 0 unless it has grown
 *     steadily
 * @param threshold the configured limit for this group, or null
 */
public record GroupLag(String group, long lag, long growth, @Nullable Long threshold) {
  /** How long lag must grow before that is a problem. A burst of records is shorter. */
  public static final Duration GROWTH_WINDOW = Duration.ofMinutes(5);
}
