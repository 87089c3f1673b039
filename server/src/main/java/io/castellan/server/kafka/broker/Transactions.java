package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.kafka.cluster.ClusterFeatures;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.PartitionShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.kafka.txn.TxnSettings;
import io.castellan.server.kafka.txn.TxnShard;
import io.castellan.server.kafka.txn.TxnTopic;
import io.castellan.server.kafka.txnlink.MarkerAppender;
import io.castellan.server.kafka.txnlink.MarkerSender;
import io.castellan.server.kafka.txnlink.RemoteMarkers;
import java.util.function.Supplier;

/** Creates and wires the transaction coordinator. */
final class Transactions {
  /** How long a write waits for the replicas: the default of {@code request.timeout.ms}. */
  static final int WRITE_TIMEOUT_MS = 30_000;

  private static final String CHECKPOINT_FILE = ".castellan_transactions";

  private final ShardRuntime<TxnShard> runtime;
  private final KeyedShards<TxnShard> shards;
  private final Supplier<ClusterImage> cluster;

  /**
   * Creates the transaction coordinator.
   *
   * @param appender writes markers to the partitions that this broker leads
   * @param peers send the other markers to the leaders of their partitions
   */
  Transactions(
      BrokerConfig config,
      CoordinatorHost host,
      MarkerAppender appender,
      PerBroker<RemoteMarkers> peers) {
    this.cluster = host.metadataCache()::image;
    TransactionSettings limits = config.transactions();
    TxnSettings settings =
        new TxnSettings(limits.timeoutCheckMs(), limits.idExpirationMs(), limits.expiryCheckMs());
    MarkerSender markers =
        new MarkerSender(
            host.partitions(),
            cluster,
            appender,
            peers,
            (sent, outcomes) ->
                shards()
                    .goOn(
                        sent.transactionalId(),
                        (shard, nowMs, out) -> shard.onMarkers(sent, outcomes, nowMs, out)));
    this.runtime =
        host.createRuntime(
            TxnTopic.NAME,
            () -> new TxnShard(settings, markers, this::hasVersion),
            new PartitionShardLog(
                TxnTopic.NAME,
                host.partitions(),
                Append.ACKS_ALL,
                WRITE_TIMEOUT_MS,
                limits.loadBufferBytes()),
            CHECKPOINT_FILE,
            Compression.NONE);
    this.shards = new KeyedShards<>(runtime, () -> host.partitionCount(TxnTopic.NAME));
  }

  /**
   * Returns whether {@code transaction.version} is finalized, so that all brokers can read the
   * newer record format.
   */
  private boolean hasVersion() {
    return cluster.get().features().levels().containsKey(ClusterFeatures.TRANSACTION_VERSION);
  }

  /** Returns the router from a transactional ID to its shard. */
  KeyedShards<TxnShard> shards() {
    return shards;
  }

  ShardRuntime<TxnShard> runtime() {
    return runtime;
  }
}
