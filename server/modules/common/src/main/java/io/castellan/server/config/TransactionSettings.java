package io.castellan.server.config;

/**
 * Config for transactions and the {@code __transaction_state} topic.
 *
 * @param partitionCount the partition count to create the topic with
 * @param replicationFactor the replication factor to create the topic with
 * @param minInsyncReplicas the {@code min.insync.replicas} to create the topic with
 * @param segmentBytes the topic's segment size
 * @param loadBufferBytes the read size when loading a partition
 * @param maxTimeoutMs the maximum transaction timeout that a producer may request
 * @param timeoutCheckMs interval between checks for timed-out transactions
 * @param idExpirationMs idle time after which a transactional id expires
 * @param expiryCheckMs interval between checks for expired transactional ids
 * @param verifiesPartitions whether a partition verifies with the coordinator that it is part of a
 *     transaction before it accepts the first batch; can be updated dynamically
 */
public record TransactionSettings(
    int partitionCount,
    int replicationFactor,
    int minInsyncReplicas,
    int segmentBytes,
    int loadBufferBytes,
    int maxTimeoutMs,
    int timeoutCheckMs,
    int idExpirationMs,
    int expiryCheckMs,
    boolean verifiesPartitions) {
  private static final String VERIFICATION = "transaction.partition.verification.enable";

  static TransactionSettings of(Settings settings) {
    return new TransactionSettings(
        settings.getInt("transaction.state.log.num.partitions"),
        settings.getInt("transaction.state.log.replication.factor"),
        settings.getInt("transaction.state.log.min.isr"),
        settings.getInt("transaction.state.log.segment.bytes"),
        settings.getInt("transaction.state.log.load.buffer.size"),
        settings.getInt("transaction.max.timeout.ms"),
        settings.getInt("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
        settings.getInt("transactional.id.expiration.ms"),
        settings.getInt("transaction.remove.expired.transaction.cleanup.interval.ms"),
        verifiesPartitions(settings));
  }

  /** Returns the current value of {@code transaction.partition.verification.enable}. */
  public static boolean verifiesPartitions(Settings settings) {
    return settings.getBoolean(VERIFICATION);
  }
}
