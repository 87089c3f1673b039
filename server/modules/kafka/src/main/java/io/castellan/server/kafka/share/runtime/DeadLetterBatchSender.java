package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.lane.Failures;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Produces batches to dead-letter topics with acks=all: by a direct append if this broker leads the
 * partition, and by a Produce request otherwise. Thread-safe.
 */
public final class DeadLetterBatchSender {
  private static final int TIMEOUT_MS = 10_000;

  private final Supplier<ClusterImage> cluster;
  private final HostedPartitionRegistry partitions;
  private final PerBrokerClientCache<BrokerClient> clients;

  /**
   * Creates a sender that produces batches to dead-letter topics.
   *
   * @param partitions the partitions hosted on this broker
   * @param clients the connections to other brokers
   */
  public DeadLetterBatchSender(
      Supplier<ClusterImage> cluster,
      HostedPartitionRegistry partitions,
      PerBrokerClientCache<BrokerClient> clients) {
    this.cluster = cluster;
    this.partitions = partitions;
    this.clients = clients;
  }

  /**
   * Produces a record batch to the dead-letter topic.
   *
   * @param batch the record batch; this method takes care of releasing the buffer
   * @param callback receives an error message, or an empty string on success
   */
  void send(TopicImage topic, int partitionIndex, ByteBuf batch, Consumer<String> callback) {
    PartitionHandle hosted = partitions.find(topic.name(), partitionIndex);
    if (hosted != null && hosted.role().isLeader()) {
      hosted.append(
          new PartitionAppendRequest(
              batch,
              AppendOrigin.CLIENT,
              PartitionAppendRequest.ACKS_ALL,
              TIMEOUT_MS,
              result -> {
                batch.release();
                callback.accept(errorText(result.error()));
              }));
      return;
    }
    PartitionImage partition = topic.partition(partitionIndex);
    BrokerClient leader =
        partition == null ? null : clients.forBroker(cluster.get().broker(partition.leader()));
    if (leader == null) {
      batch.release();
      callback.accept("the partition has no leader");
      return;
    }
    leader
        .send(TopicCalls.produce(topic.name(), partitionIndex, batch, TIMEOUT_MS))
        .thenApply(result -> errorText(ErrorCode.forCode(result.errorCode())))
        .exceptionally(Failures::message)
        .thenAccept(callback);
  }

  private static String errorText(ErrorCode error) {
    return error == ErrorCode.NONE ? "" : error.toString();
  }
}
