package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnPartitionVerifier;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Sends AddPartitionsToTxn requests, which verify or add a partition, to a transaction's
 * coordinator on this broker or another.
 */
public final class AddPartitionsToTxnManager implements TxnPartitionVerifier {
  private final CoordinatorRouter<TransactionCoordinatorShard> shards;
  private final Supplier<ClusterImage> cluster;
  private final IntSupplier brokerId;
  private final PerBrokerClientCache<AddPartitionsToTxnChannel> channels;
  private final TxnVerificationMetrics metrics;
  private final AddPartitionsToTxnBatcher batcher = new AddPartitionsToTxnBatcher(this::send);

  /**
   * Creates the manager that sends this broker's AddPartitionsToTxn requests.
   *
   * @param shards the transaction coordinator shards on this broker
   * @param cluster supplies the current partition leaders
   * @param channels the clients for other brokers
   * @param metrics records request latencies and failures
   */
  public AddPartitionsToTxnManager(
      CoordinatorRouter<TransactionCoordinatorShard> shards,
      Supplier<ClusterImage> cluster,
      IntSupplier brokerId,
      PerBrokerClientCache<AddPartitionsToTxnChannel> channels,
      TxnVerificationMetrics metrics) {
    this.shards = shards;
    this.cluster = cluster;
    this.brokerId = brokerId;
    this.channels = channels;
    this.metrics = metrics;
  }

  @Override
  public void verify(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> callback) {
    batcher.submit(
        new AddPartitionsToTxnBatcher.BatchKey(producer, false),
        partition,
        metrics.timed(callback));
  }

  @Override
  public void add(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> callback) {
    batcher.submit(
        new AddPartitionsToTxnBatcher.BatchKey(producer, true), partition, metrics.timed(callback));
  }

  private void send(
      AddPartitionsToTxnBatcher.BatchKey key,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> callback) {
    TxnProducer producer = key.producer();
    ClusterImage image = cluster.get();
    TopicImage topic = image.topic(TransactionStateTopic.NAME);
    PartitionImage coordinatorPartition =
        topic == null
            ? null
            : topic.partition(
                CoordinatorRouter.partitionOf(
                    producer.transactionalId(), topic.partitions().size()));
    if (coordinatorPartition == null) {
      callback.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE);
    } else if (coordinatorPartition.leader() == brokerId.getAsInt()) {
      Consumer<ErrorCode> completeAll = error -> callback.accept(partition -> error);
      shards.submit(
          producer.transactionalId(),
          (shard, nowMs, out) -> {
            if (key.addsPartitions()) {
              shard.addPartitions(producer, partitions, true, completeAll, nowMs, out);
            } else {
              out.respond(callback, partition -> shard.verify(producer, partition));
            }
          },
          completeAll);
    } else {
      AddPartitionsToTxnChannel channel =
          channels.forBroker(image.broker(coordinatorPartition.leader()));
      if (channel == null) {
        callback.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE);
      } else {
        channel.submit(key, partitions, callback);
      }
    }
  }
}
