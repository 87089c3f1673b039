package io.castellan.server.kafka.share;

import java.time.Duration;

/**
 * The group configs that govern record delivery in a share partition.
 *
 * @param lockMs the acquisition lock duration, {@code share.record.lock.duration.ms}
 * @param maxLocks the maximum number of in-flight records, {@code share.partition.max.record.locks}
 * @param deliveryLimit the maximum number of deliveries per record, {@code
 *     share.delivery.count.limit}
 * @param renews whether members may renew locks, {@code share.renew.acknowledge.enable}
 * @param committedOnly whether {@code share.isolation.level} is read_committed
 * @param deadLetters whether {@code errors.deadletterqueue.topic.name} is set
 * @param reset the initial start offset, {@code share.auto.offset.reset}
 */
public record ShareSettings(
    int lockMs,
    int maxLocks,
    int deliveryLimit,
    boolean renews,
    boolean committedOnly,
    boolean deadLetters,
    Reset reset) {

  /** Creates a config without a dead-letter topic. */
  public ShareSettings(
      int lockMs,
      int maxLocks,
      int deliveryLimit,
      boolean renews,
      boolean committedOnly,
      Reset reset) {
    this(lockMs, maxLocks, deliveryLimit, renews, committedOnly, false, reset);
  }

  /** The strategy that chooses the initial start offset of a share partition. */
  public sealed interface Reset {
    /** Starts at the end of the partition. */
    record Latest() implements Reset {}

    /** Starts at the log start offset. */
    record Earliest() implements Reset {}

    /** Starts at the first record that is no older than the given age. */
    record Since(Duration age) implements Reset {}

    /**
     * Parses the config value.
     *
     * @throws IllegalArgumentException if it is not {@code latest}, {@code earliest}, or {@code
     *     by_duration:} followed by an ISO 8601 duration
     */
    static Reset of(String text) {
      if (text.equals("latest")) {
        return new Latest();
      }
      if (text.equals("earliest")) {
        return new Earliest();
      }
      String byDuration = "by_duration:";
      if (text.startsWith(byDuration)) {
        try {
          Duration age = Duration.parse(text.substring(byDuration.length()));
          if (!age.isNegative()) {
            return new Since(age);
          }
        } catch (java.time.format.DateTimeParseException e) {
          // reported below
        }
      }
      throw new IllegalArgumentException(
          "Invalid value for share.auto.offset.reset: "
              + text
              + " (expected: latest, earliest or by_duration:PnDTnHnMn.nS)");
    }
  }
}
