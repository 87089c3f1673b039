package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.TransactionSettings;
import io.castellan.server.kafka.coordinator.CoordinatorLog;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.LocalCoordinatorLog;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnCoordinatorOptions;
import io.castellan.server.kafka.txn.rpc.TxnMarkerAppender;
import io.castellan.server.kafka.txn.rpc.TxnMarkerChannel;
import io.castellan.server.kafka.txn.rpc.TxnMarkerSender;
import java.util.function.Supplier;

/** Creates and wires the transaction coordinator. */
final class TransactionCoordinatorService {
  private final CoordinatorRuntime<TransactionCoordinatorShard> runtime;
  private final CoordinatorRouter<TransactionCoordinatorShard> shards;
  private final Supplier<ClusterImage> cluster;
  private final CoordinatorLog log;

  /**
   * Creates the transaction coordinator.
   *
   * @param appender writes markers to the partitions that this broker leads
   * @param markerClients send the other markers to the leaders of their partitions
   * @param writeTimeoutMs how long a write to the transaction log waits for replication
   */
  TransactionCoordinatorService(
      BrokerConfig config,
      CoordinatorRuntimeManager host,
      ProducerIdManager producerIds,
      TxnMarkerAppender appender,
      PerBrokerClientCache<TxnMarkerChannel> markerClients,
      int writeTimeoutMs) {
    this.cluster = host.metadataCache()::image;
    TransactionSettings limits = config.transactions();
    TxnCoordinatorOptions settings =
        new TxnCoordinatorOptions(
            limits.timeoutCheckMs(), limits.idExpirationMs(), limits.expiryCheckMs());
    TxnMarkerSender markers =
        new TxnMarkerSender(
            host.partitions(),
            cluster,
            appender,
            markerClients,
            (sent, outcomes) ->
                shards()
                    .resume(
                        sent.transactionalId(),
                        (shard, nowMs, out) -> shard.onMarkers(sent, outcomes, nowMs, out)));
    this.log =
        new LocalCoordinatorLog(
            TransactionStateTopic.NAME,
            host.partitions(),
            PartitionAppendRequest.ACKS_ALL,
            writeTimeoutMs,
            limits.loadBufferBytes());
    this.runtime =
        host.createRuntime(
            TransactionStateTopic.NAME,
            () ->
                new TransactionCoordinatorShard(
                    settings,
                    markers,
                    id -> supplyProducerId(producerIds, id),
                    this::transactionVersion,
                    host.state(),
                    host.loadGuard()),
            log,
            Compression.NONE);
    this.shards =
        new CoordinatorRouter<>(runtime, () -> host.partitionCount(TransactionStateTopic.NAME));
  }

  private void supplyProducerId(ProducerIdManager producerIds, String transactionalId) {
    producerIds.next(id -> {
      if (id != null) {
        shards.resume(
            transactionalId,
            (shard, nowMs, out) -> shard.onProducerId(transactionalId, id, nowMs, out));
      }
    });
  }

  private int transactionVersion() {
    return cluster.get().features().levels().getOrDefault(ClusterFeatures.TRANSACTION_VERSION, 0);
  }

  /** Returns the router that finds the coordinator shard for a transactional ID. */
  CoordinatorRouter<TransactionCoordinatorShard> shards() {
    return shards;
  }

  CoordinatorRuntime<TransactionCoordinatorShard> runtime() {
    return runtime;
  }

  CoordinatorLog log() {
    return log;
  }
}
