package io.castellan.server.kafka.log.producer;

/** The source of an append, which determines what is validated and whether offsets are assigned. */
public enum AppendOrigin {
  /**
   * The append comes from a producer. The batch is fully validated and gets offsets, a leader epoch
   * and timestamps.
   */
  CLIENT,
  /**
   * The append comes from a coordinator, which is trusted with control batches and producer state.
   * The log assigns the batch's offsets.
   */
  COORDINATOR,
  /**
   * The append comes from a transaction coordinator that bumps the producer epoch with every marker
   * (KIP-890).
   */
  EPOCH_BUMPING_COORDINATOR,
  /** The append is a marker that the leader writes in place of a lost one. */
  RECOVERY,

  /**
   * The append comes from another server in the process, or is a {@code ConditionalAppend}. Its
   * batch must start at the log end offset, and may be larger than a segment.
   */
  RECORD_LOG,
  /** The append is a {@code CopyAppend}. Its offsets and timestamps are kept. */
  COPY,
  /**
   * The append was fetched from the partition's leader. Offsets and leader epochs are already
   * assigned and are kept.
   */
  REPLICATION
}
