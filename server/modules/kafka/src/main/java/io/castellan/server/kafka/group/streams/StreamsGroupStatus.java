package io.castellan.server.kafka.group.streams;

/**
 * A status that a heartbeat response reports about the streams group.
 *
 * @param detail a human-readable explanation
 */
public record StreamsGroupStatus(Code code, String detail) {

  /** The status codes that a StreamsGroupHeartbeat response can carry. */
  public enum Code {
    /** The member's topology epoch is behind the group's. */
    STALE_TOPOLOGY(0),
    /** Some source topics do not exist. */
    MISSING_SOURCE_TOPICS(1),
    /** Copartitioned or internal topics have wrong partition counts. */
    INCORRECTLY_PARTITIONED_TOPICS(2),
    /** Some internal topics are missing and being created. */
    MISSING_INTERNAL_TOPICS(3),
    /** A member requested a shutdown of the whole application. */
    SHUTDOWN_APPLICATION(4),
    /** The task assignment is delayed by the initial rebalance delay or the assignment interval. */
    ASSIGNMENT_DELAYED(5),
    /** The member lacks client tags that rack-aware standby assignment requires. */
    MISSING_CLIENT_TAGS(6);

    private final byte code;

    Code(int code) {
      this.code = (byte) code;
    }

    /** Returns the numeric status code that is sent in StreamsGroupHeartbeat responses. */
    public byte code() {
      return code;
    }
  }
}
