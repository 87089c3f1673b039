package io.castellan.server.kafka.metrics;

/** The phases of a broker's life, as the {@code BrokerState} metric reports them. */
public enum BrokerState {
  STARTING(1),
  RECOVERY(2),
  RUNNING(3),
  PENDING_CONTROLLED_SHUTDOWN(6),
  SHUTTING_DOWN(7);

  private final byte code;

  BrokerState(int code) {
    this.code = (byte) code;
  }

  /** Returns the numeric code that Apache Kafka uses for this broker state. */
  public byte code() {
    return code;
  }
}
