package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.cluster.ClusterFeatures;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.handler.AddOffsetsToTxnHandler;
import io.castellan.server.kafka.handler.AddPartitionsToTxnHandler;
import io.castellan.server.kafka.handler.DescribeTransactionsHandler;
import io.castellan.server.kafka.handler.EndTxnHandler;
import io.castellan.server.kafka.handler.InitProducerIdHandler;
import io.castellan.server.kafka.handler.ListTransactionsHandler;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.PartitionShardLog;
import io.castellan.server.kafka.shard.ShardCheckpoints;
import io.castellan.server.kafka.shard.ShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnSettings;
import io.castellan.server.kafka.txn.TxnShard;
import io.castellan.server.kafka.txn.TxnTopic;
import io.castellan.server.kafka.txnlink.MarkerAppender;
import io.castellan.server.kafka.txnlink.MarkerSender;
import io.castellan.server.kafka.txnlink.RemoteMarkers;
import io.castellan.server.lane.LaneGroup;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Creates and wires the transaction coordinator. */
final class Transactions {
  private final ShardRuntime<TxnShard> runtime;
  private final KeyedShards<TxnShard> shards;
  private final Supplier<ClusterImage> cluster;
  private final BrokerConfig config;

  /**
   * Creates the transaction coordinator.
   *
   * @param lanes the lanes that run the shards
   * @param loader loads coordinator partitions while clients wait
   * @param partitions this broker's partitions
   * @param appender writes markers to the partitions that this broker leads
   * @param peers send the other markers to their partition leaders
   */
  Transactions(
      BrokerConfig config,
      LaneGroup lanes,
      Executor loader,
      ShardLog log,
      ShardCheckpoints checkpoints,
      Supplier<ClusterImage> cluster,
      PartitionTable partitions,
      MarkerAppender appender,
      PerBroker<RemoteMarkers> peers) {
    this.config = config;
    this.cluster = cluster;
    TransactionSettings limits = config.transactions();
    TxnSettings settings =
        new TxnSettings(limits.timeoutCheckMs(), limits.idExpirationMs(), limits.expiryCheckMs());
    MarkerSender markers =
        new MarkerSender(
            partitions,
            cluster,
            appender,
            peers,
            (sent, outcomes) ->
                shards()
                    .goOn(
                        sent.transactionalId(),
                        (shard, nowMs, out) -> shard.onMarkers(sent, outcomes, nowMs, out)));
    this.runtime =
        new ShardRuntime<>(
            TxnTopic.NAME,
            lanes,
            loader,
            () -> new TxnShard(settings, markers, this::hasVersion),
            log,
            checkpoints,
            Compression.NONE);
    this.shards =
        new KeyedShards<>(runtime, () -> Groups.partitionCount(cluster.get(), TxnTopic.NAME));
  }

  /**
   * Returns whether {@code transaction.version} is finalized, so that all brokers can read the
   * newer record format.
   */
  private boolean hasVersion() {
    return cluster.get().features().levels().containsKey(ClusterFeatures.TRANSACTION_VERSION);
  }

  /** Returns the log that stores the coordinator's records in {@code __transaction_state}. */
  static ShardLog log(BrokerConfig config, PartitionTable partitions, int timeoutMs) {
    return new PartitionShardLog(
        TxnTopic.NAME,
        partitions,
        Append.ACKS_ALL,
        timeoutMs,
        config.transactions().loadBufferBytes());
  }

  /** Returns the router from a transactional ID to its shard. */
  KeyedShards<TxnShard> shards() {
    return shards;
  }

  /** Registers the handlers of the transaction APIs. */
  void serve(ApiTable table, ProducerIds ids) {
    table.serve(new InitProducerIdHandler(ids, shards, config.transactions().maxTimeoutMs()));
    table.serve(new AddPartitionsToTxnHandler(shards, cluster));
    table.serve(new AddOffsetsToTxnHandler(shards, this::offsetsPartitions));
    table.serve(new EndTxnHandler(ids, shards));
    table.serve(new ListTransactionsHandler(shards));
    table.serve(new DescribeTransactionsHandler(shards));
  }

  private int offsetsPartitions() {
    int count = Groups.partitionCount(cluster.get(), OffsetsTopic.NAME);
    return count == 0 ? config.offsets().partitionCount() : count;
  }

  ShardRuntime<TxnShard> runtime() {
    return runtime;
  }
}
