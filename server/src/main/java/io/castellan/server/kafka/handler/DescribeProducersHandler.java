package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeProducers.Response.PartitionResponse;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.log.ActiveProducer;
import io.castellan.server.kafka.partition.PartitionTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles DescribeProducers: lists the producer state of partitions, including open transactions
 * (KIP-664). It is used by {@code kafka-transactions.sh find-hanging}.
 *
 * <p>Version 0. Only a partition's leader can describe it.
 */
public final class DescribeProducersHandler
    implements Handler<DescribeProducers.Request, DescribeProducers.Response> {
  private final PartitionLookup partitions;

  public DescribeProducersHandler(PartitionTable table, ClusterLookup cluster) {
    this.partitions = new PartitionLookup(table, cluster);
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeProducers.Request request,
      Answer<DescribeProducers.Response> answer) {
    List<TopicPartition> all = new ArrayList<>();
    request
        .topics()
        .forEach(
            topic ->
                topic
                    .partitionIndexes()
                    .forEach(index -> all.add(new TopicPartition(topic.name(), index))));
    Repeats<TopicPartition> named = Repeats.of(all);
    Outcomes<PartitionResponse> outcomes =
        new Outcomes<>(
            named.distinct().size(),
            found -> answer.send(response(request, named.expand(context, found))));
    Map<String, Boolean> allowed = new HashMap<>();
    int part = 0;
    for (TopicPartition one : named.distinct()) {
      if (allowed.computeIfAbsent(
          one.topic(), topic -> context.mayWithTopic(Operation.READ, topic))) {
        describe(one.topic(), one.partition(), outcomes, part++);
      } else {
        outcomes.set(
            part++, answerOf(one.partition(), ErrorCode.TOPIC_AUTHORIZATION_FAILED, List.of()));
      }
    }
  }

  private void describe(
      String topic, int partition, Outcomes<PartitionResponse> outcomes, int part) {
    PartitionLookup.Found found = partitions.leading(topic, partition);
    if (found.partition() == null) {
      outcomes.set(part, answerOf(partition, found.error(), List.of()));
      return;
    }
    found
        .partition()
        .describeProducers(
            (error, producers) -> outcomes.set(part, answerOf(partition, error, producers)));
  }

  private static PartitionResponse answerOf(
      int partition, ErrorCode error, List<ActiveProducer> producers) {
    return new PartitionResponse(
        partition,
        error.code(),
        null,
        producers.stream()
            .map(
                producer ->
                    new DescribeProducers.Response.ProducerState(
                        producer.producerId(),
                        producer.epoch(),
                        producer.lastSequence(),
                        producer.lastTimestamp(),
                        producer.coordinatorEpoch(),
                        producer.txnFirstOffset()))
            .toList());
  }

  private static DescribeProducers.Response response(
      DescribeProducers.Request request, List<PartitionResponse> all) {
    List<DescribeProducers.Response.TopicResponse> topics = new ArrayList<>();
    int from = 0;
    for (DescribeProducers.Request.TopicRequest topic : request.topics()) {
      int until = from + topic.partitionIndexes().size();
      topics.add(
          new DescribeProducers.Response.TopicResponse(
              topic.name(), List.copyOf(all.subList(from, until))));
      from = until;
    }
    return new DescribeProducers.Response(0, topics);
  }
}
