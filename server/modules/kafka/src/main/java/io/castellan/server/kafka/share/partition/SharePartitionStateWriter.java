package io.castellan.server.kafka.share.partition;

/**
 * Sends share partition state changes to the share coordinator. Each call's result is reported to
 * {@link SharePartition#onWritten} exactly once, and never from within the call.
 */
public interface SharePartitionStateWriter {
  /** Sends a state update to the share coordinator once, without retries. */
  void write(SharePartitionStateUpdate update);
}
