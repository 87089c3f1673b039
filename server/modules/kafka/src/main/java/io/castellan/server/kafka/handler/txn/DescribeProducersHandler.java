package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeProducers.Response.PartitionResponse;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles DescribeProducers: lists the producer state of partitions, including open transactions
 * (KIP-664). It is used by {@code kafka-transactions.sh find-hanging}.
 *
 * <p>Version 0. A follower describes its own replica.
 */
public final class DescribeProducersHandler
    implements KafkaApiHandler<DescribeProducers.Request, DescribeProducers.Response> {
  private final LocalPartitionLookup partitions;

  public DescribeProducersHandler(HostedPartitionRegistry registry, ClusterMetadataLookup cluster) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeProducers.Request request,
      KafkaRequestResponder<DescribeProducers.Response> responder) {
    List<TopicPartition> all = new ArrayList<>();
    request
        .topics()
        .forEach(topic ->
            topic
                .partitionIndexes()
                .forEach(index -> all.add(new TopicPartition(topic.name(), index))));
    RequestDeduplicator<TopicPartition> deduplicator = RequestDeduplicator.of(all);
    OrderedAsyncResultCollector<PartitionResponse> outcomes =
        new OrderedAsyncResultCollector<>(
            deduplicator.distinct().size(),
            found -> responder.send(response(request, deduplicator.expand(context, found))));
    Map<String, Boolean> allowed = new HashMap<>();
    int resultIndex = 0;
    for (TopicPartition topicPartition : deduplicator.distinct()) {
      if (TopicNames.validationError(topicPartition.topic()) != null) {
        outcomes.set(
            resultIndex++,
            toPartitionResponse(
                topicPartition.partition(), ErrorCode.INVALID_TOPIC_EXCEPTION, List.of()));
      } else if (allowed.computeIfAbsent(
          topicPartition.topic(), topic -> context.authorizeTopic(KafkaAclOperation.READ, topic))) {
        describe(topicPartition.topic(), topicPartition.partition(), outcomes, resultIndex++);
      } else {
        outcomes.set(
            resultIndex++,
            toPartitionResponse(
                topicPartition.partition(), ErrorCode.TOPIC_AUTHORIZATION_FAILED, List.of()));
      }
    }
  }

  private void describe(
      String topic,
      int partition,
      OrderedAsyncResultCollector<PartitionResponse> outcomes,
      int resultIndex) {
    LocalPartitionLookup.Result found = partitions.findReadable(topic, partition, true);
    if (found.partition() == null) {
      outcomes.set(resultIndex, toPartitionResponse(partition, found.error(), List.of()));
      return;
    }
    found
        .partition()
        .describeProducers((error, producers) ->
            outcomes.set(resultIndex, toPartitionResponse(partition, error, producers)));
  }

  private static PartitionResponse toPartitionResponse(
      int partition, ErrorCode error, List<ActiveProducer> producers) {
    return new PartitionResponse(
        partition,
        error.code(),
        null,
        producers.stream()
            .map(producer ->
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
