package io.castellan.server.kafka.share.coordinator;

/** Constants for the internal share group state topic. */
public final class ShareGroupStateTopic {
  /** The topic that stores share partition state. */
  public static final String NAME = "__share_group_state";

  private ShareGroupStateTopic() {}
}
