package io.castellan.kafka.protocol.record;

/** The timestamp type of a batch, stored in bit 3 of its attributes (KIP-32). */
public enum TimestampType {
  /** The time at which the producer created the record ({@code CreateTime}). */
  CREATE_TIME("CreateTime"),
  /** The time at which the leader appended the batch ({@code LogAppendTime}). */
  LOG_APPEND_TIME("LogAppendTime");

  private final String configName;

  TimestampType(String configName) {
    this.configName = configName;
  }

  /** Returns the corresponding value of the {@code message.timestamp.type} config. */
  public String configName() {
    return configName;
  }
}
