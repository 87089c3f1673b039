package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DeleteRecords;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.handler.RequestPartitionDeduplicator;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Handles DeleteRecords: advances the log start offset of partitions and returns the new low
 * watermark (KIP-107).
 *
 * <p>Versions 0 to 2. Offset -1 means the high watermark. Topics with {@code
 * cleanup.policy=compact} get {@code POLICY_VIOLATION}, and internal topics {@code
 * INVALID_TOPIC_EXCEPTION}.
 */
public final class DeleteRecordsHandler
    implements KafkaApiHandler<DeleteRecords.Request, DeleteRecords.Response> {
  private final LocalPartitionLookup partitions;

  public DeleteRecordsHandler(HostedPartitionRegistry registry, ClusterMetadataLookup cluster) {
    this.partitions = new LocalPartitionLookup(registry, cluster);
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteRecords.Request request,
      KafkaRequestResponder<DeleteRecords.Response> responder) {
    List<DeleteRecords.Request.Topic> topics =
        RequestPartitionDeduplicator.lastWins(
            request.topics(),
            DeleteRecords.Request.Topic::name,
            DeleteRecords.Request.Topic::partitions,
            DeleteRecords.Request.Partition::partitionIndex,
            DeleteRecords.Request.Topic::new);
    deleteAll(context, new DeleteRecords.Request(topics, request.timeoutMs()), responder);
  }

  private void deleteAll(
      RequestContext context,
      DeleteRecords.Request request,
      KafkaRequestResponder<DeleteRecords.Response> responder) {
    int topics = request.topics().size();
    DeleteRecords.Response.PartitionResult[][] results =
        new DeleteRecords.Response.PartitionResult[topics][];
    int count = 1;
    for (int t = 0; t < topics; t++) {
      results[t] =
          new DeleteRecords.Response.PartitionResult[request.topics().get(t).partitions().size()];
      count += results[t].length;
    }
    AtomicInteger pending = new AtomicInteger(count);
    Runnable onPartitionDone =
        () -> {
          if (pending.decrementAndGet() == 0) {
            responder.send(response(request, results));
          }
        };
    for (int t = 0; t < topics; t++) {
      DeleteRecords.Request.Topic topic = request.topics().get(t);
      boolean allowed = context.authorizeTopic(KafkaAclOperation.DELETE, topic.name());
      for (int p = 0; p < results[t].length; p++) {
        if (!allowed) {
          results[t][p] =
              result(topic.partitions().get(p), -1, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
          onPartitionDone.run();
          continue;
        }
        delete(
            topic.name(),
            topic.partitions().get(p),
            request.timeoutMs(),
            results[t],
            p,
            onPartitionDone);
      }
    }
    onPartitionDone.run();
  }

  private void delete(
      String topic,
      DeleteRecords.Request.Partition requested,
      int timeoutMs,
      DeleteRecords.Response.PartitionResult[] results,
      int p,
      Runnable onPartitionDone) {
    LocalPartitionLookup.Result found = partitions.findLeader(topic, requested.partitionIndex());
    ErrorCode error = found.error();
    if (TopicNames.isInternal(topic) && error != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      // Clients may not delete records of internal topics, which hold the coordinators' state.
      error = ErrorCode.INVALID_TOPIC_EXCEPTION;
    }
    if (found.partition() == null || error != ErrorCode.NONE) {
      results[p] = result(requested, -1, error);
      onPartitionDone.run();
      return;
    }
    found
        .partition()
        .deleteRecords(
            requested.offset(),
            timeoutMs,
            (failure, lowWatermark) -> {
              results[p] = result(requested, lowWatermark, failure);
              onPartitionDone.run();
            });
  }

  private static DeleteRecords.Response.PartitionResult result(
      DeleteRecords.Request.Partition requested, long lowWatermark, ErrorCode error) {
    return new DeleteRecords.Response.PartitionResult(
        requested.partitionIndex(), lowWatermark, error.code());
  }

  private static DeleteRecords.Response response(
      DeleteRecords.Request request, DeleteRecords.Response.PartitionResult[][] results) {
    List<DeleteRecords.Response.TopicResult> topics = new ArrayList<>(results.length);
    for (int t = 0; t < results.length; t++) {
      topics.add(
          new DeleteRecords.Response.TopicResult(
              request.topics().get(t).name(), List.of(results[t])));
    }
    return new DeleteRecords.Response(0, topics);
  }
}
