package io.castellan.server.kafka.txnlink;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.TxnMembership;
import io.castellan.server.kafka.txn.TxnProducer;
import io.castellan.server.kafka.txn.TxnShard;
import io.castellan.server.kafka.txn.TxnTopic;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Sends partition verification and add requests to a transaction's coordinator, on this broker or
 * another.
 */
public final class CoordinatorQuestions implements TxnMembership {
  private final KeyedShards<TxnShard> shards;
  private final Supplier<ClusterImage> cluster;
  private final IntSupplier brokerId;
  private final PerBroker<RemoteQuestions> peers;
  private final QuestionTimes times;
  private final GatheredQuestions gathered = new GatheredQuestions(this::ask);

  /**
   * Creates a manager.
   *
   * @param shards the transaction coordinator shards on this broker
   * @param cluster supplies the current partition leaders
   * @param peers the clients for other brokers
   * @param times records request latencies and failures
   */
  public CoordinatorQuestions(
      KeyedShards<TxnShard> shards,
      Supplier<ClusterImage> cluster,
      IntSupplier brokerId,
      PerBroker<RemoteQuestions> peers,
      QuestionTimes times) {
    this.shards = shards;
    this.cluster = cluster;
    this.brokerId = brokerId;
    this.peers = peers;
    this.times = times;
  }

  @Override
  public void verify(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> answer) {
    gathered.ask(new GatheredQuestions.Subject(producer, false), partition, times.timed(answer));
  }

  @Override
  public void add(TxnProducer producer, TopicPartition partition, Consumer<ErrorCode> answer) {
    gathered.ask(new GatheredQuestions.Subject(producer, true), partition, times.timed(answer));
  }

  private void ask(
      GatheredQuestions.Subject subject,
      List<TopicPartition> partitions,
      Consumer<Function<TopicPartition, ErrorCode>> answer) {
    TxnProducer producer = subject.producer();
    ClusterImage image = cluster.get();
    TopicImage topic = image.topic(TxnTopic.NAME);
    PartitionImage coordinating =
        topic == null
            ? null
            : topic.partition(
                KeyedShards.partitionOf(producer.transactionalId(), topic.partitions().size()));
    if (coordinating == null) {
      answer.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE);
    } else if (coordinating.leader() == brokerId.getAsInt()) {
      Consumer<ErrorCode> ofAll = error -> answer.accept(partition -> error);
      shards.submit(
          producer.transactionalId(),
          (shard, nowMs, out) -> {
            if (subject.adds()) {
              shard.addPartitions(producer, partitions, true, ofAll, nowMs, out);
            } else {
              out.answer(answer, partition -> shard.verify(producer, partition));
            }
          },
          ofAll);
    } else {
      RemoteQuestions peer = peers.to(image.broker(coordinating.leader()));
      if (peer == null) {
        answer.accept(partition -> ErrorCode.COORDINATOR_NOT_AVAILABLE);
      } else {
        peer.ask(subject, partitions, answer);
      }
    }
  }
}
