package io.castellan.server.kafka.share.partition;

/**
 * Sends share partition state changes to the share coordinator. Each call's result is reported to
 * {@link SharePartition#onWritten} exactly once, and never from within the call.
 */
public interface SharePartitionStateWriter {
  /** Sends one write, without retries. */
  void write(SharePartitionStateUpdate update);
}
