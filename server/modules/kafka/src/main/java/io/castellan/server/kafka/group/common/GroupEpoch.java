package io.castellan.server.kafka.group.common;

/**
 * The epoch of a group.
 *
 * @param epoch incremented on each change of members, subscriptions or topic metadata
 * @param topicsHash the metadata hash of all subscribed topics at that epoch
 */
public record GroupEpoch(int epoch, long topicsHash) {
  /**
   * Returns the next group epoch, paired with the given hash of the subscribed topics' metadata.
   */
  public GroupEpoch next(long newHash) {
    return new GroupEpoch(epoch + 1, newHash);
  }
}
