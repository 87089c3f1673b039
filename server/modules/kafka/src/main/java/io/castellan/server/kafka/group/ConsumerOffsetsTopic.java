package io.castellan.server.kafka.group;

/** Constants for the internal offsets topic. */
public final class ConsumerOffsetsTopic {
  /** The topic that stores group metadata and committed offsets. */
  public static final String NAME = "__consumer_offsets";

  private ConsumerOffsetsTopic() {}
}
