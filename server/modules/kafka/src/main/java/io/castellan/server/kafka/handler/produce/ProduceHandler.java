package io.castellan.server.kafka.handler.produce;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.server.kafka.handler.ClusterMetadataLookup;
import io.castellan.server.kafka.handler.LocalPartitionLookup;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import java.util.function.BooleanSupplier;

/**
 * Handles Produce: appends record batches to the partitions that this broker leads.
 *
 * <p>Versions 0 to 13. With acks=0 there is no response, and an error closes the connection. With
 * acks=1 the response is sent once the leader's log has the records, and with acks=-1 once all
 * in-sync replicas have them. An invalid record fails its batch but no other partition of the
 * request.
 *
 * <p>Versions 0 to 2 accept any message format and up-convert formats 0 and 1 to one batch of
 * format 2. From version 3 the records must be one batch of format 2, which may be transactional.
 * Version 4 adds {@code KAFKA_STORAGE_ERROR}, 5 the log start offset, 7 zstd, 8 per-record errors,
 * 10 leader hints (KIP-951), and 13 topic IDs.
 */
public final class ProduceHandler implements KafkaApiHandler<Produce.Request, Produce.Response> {
  /** The first version that identifies topics only by ID (KIP-516). */
  static final int FIRST_WITH_TOPIC_IDS = 13;

  private final LocalPartitionLookup partitions;
  private final TxnVerifyingBatchAppender appender;
  private final BooleanSupplier onTopicWithoutId;

  /**
   * Creates the handler.
   *
   * @param registry the partitions that this broker hosts
   * @param cluster looks up the partitions that this broker does not host
   * @param appender appends the batches
   * @param onTopicWithoutId called when a producer sends the all-zero topic ID. It should make the
   *     broker stop advertising Produce version 13 and later, so that the producer uses topic names
   *     after it reconnects. If it returns false instead, the ID is unknown like any other.
   */
  public ProduceHandler(
      HostedPartitionRegistry registry,
      ClusterMetadataLookup cluster,
      TxnVerifyingBatchAppender appender,
      BooleanSupplier onTopicWithoutId) {
    this.onTopicWithoutId = onTopicWithoutId;
    this.appender = appender;
    this.partitions = new LocalPartitionLookup(registry, cluster);
  }

  @Override
  public void handle(
      RequestContext context,
      Produce.Request request,
      KafkaRequestResponder<Produce.Response> responder) {
    if (context.version() >= FIRST_WITH_TOPIC_IDS
        && hasTopicWithoutId(request)
        && onTopicWithoutId.getAsBoolean()) {
      // A topic in the request has the all-zero topic ID. Close the connection instead of returning
      // an error, because the producer could not tell which topic an error for that ID refers to.
      responder.close("the Produce request has a topic without a topic ID");
      return;
    }
    new InFlightProduceRequest(partitions, appender, context, request, responder).start();
  }

  private static boolean hasTopicWithoutId(Produce.Request request) {
    for (Produce.Request.TopicProduceData topic : request.topicData()) {
      if (topic.topicId().equals(Uuid.ZERO)) {
        return true;
      }
    }
    return false;
  }
}
