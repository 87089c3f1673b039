package io.castellan.server.kafka.share.partition;

import java.time.Duration;

/**
 * The group configs that govern record delivery in a share partition.
 *
 * @param lockDurationMs the acquisition lock duration, {@code share.record.lock.duration.ms}
 * @param maxLocks the maximum number of in-flight records, {@code share.partition.max.record.locks}
 * @param deliveryLimit the maximum number of deliveries per record, {@code
 *     share.delivery.count.limit}
 * @param renewEnabled whether members may renew locks, {@code share.renew.acknowledge.enable}
 * @param readCommitted whether {@code share.isolation.level} is read_committed
 * @param deadLettersEnabled whether {@code errors.deadletterqueue.topic.name} is set
 * @param autoOffsetReset the initial start offset, {@code share.auto.offset.reset}
 */
public record SharePartitionConfig(
    int lockDurationMs,
    int maxLocks,
    int deliveryLimit,
    boolean renewEnabled,
    boolean readCommitted,
    boolean deadLettersEnabled,
    AutoOffsetReset autoOffsetReset) {

  public SharePartitionConfig withoutDeadLetters() {
    return new SharePartitionConfig(
        lockDurationMs,
        maxLocks,
        deliveryLimit,
        renewEnabled,
        readCommitted,
        false,
        autoOffsetReset);
  }

  /** Creates a share partition config in which dead-lettering is disabled. */
  public SharePartitionConfig(
      int lockDurationMs,
      int maxLocks,
      int deliveryLimit,
      boolean renewEnabled,
      boolean readCommitted,
      AutoOffsetReset autoOffsetReset) {
    this(
        lockDurationMs,
        maxLocks,
        deliveryLimit,
        renewEnabled,
        readCommitted,
        false,
        autoOffsetReset);
  }

  /** The strategy that chooses the initial start offset of a share partition. */
  public sealed interface AutoOffsetReset {
    /** Starts consuming at the end of the partition. */
    record Latest() implements AutoOffsetReset {}

    /** Starts consuming at the log start offset. */
    record Earliest() implements AutoOffsetReset {}

    /** Starts consuming at the first record that is no older than the given age. */
    record ByDuration(Duration age) implements AutoOffsetReset {
      /** Older than any record. A duration can have more milliseconds than a long. */
      private static final Duration MAX_AGE = Duration.ofMillis(Long.MAX_VALUE / 2);

      public ByDuration {
        age = age.compareTo(MAX_AGE) > 0 ? MAX_AGE : age;
      }
    }

    /**
     * Parses a value of {@code share.auto.offset.reset}.
     *
     * @throws IllegalArgumentException if it is not {@code latest}, {@code earliest}, or {@code
     *     by_duration:} followed by an ISO 8601 duration
     */
    static AutoOffsetReset of(String text) {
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
            return new ByDuration(age);
          }
        } catch (java.time.format.DateTimeParseException e) {
          // The duration is malformed, which the IllegalArgumentException below reports.
        }
      }
      throw new IllegalArgumentException(
          "Invalid value for share.auto.offset.reset: "
              + text
              + " (expected: latest, earliest or by_duration:PnDTnHnMn.nS)");
    }
  }
}
