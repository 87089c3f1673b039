package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarker;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarkerTopic;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerPartitionResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerTopicResult;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.txn.TxnMarkers;
import io.castellan.server.kafka.txnlink.MarkerAppender;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles WriteTxnMarkers: appends a COMMIT or ABORT marker to partitions that this broker leads,
 * and responds once all in-sync replicas have it. The request comes from the transaction
 * coordinator (KIP-98), or from an operator with ALTER on the cluster who aborts a hanging
 * transaction (KIP-664).
 *
 * <p>Versions 0 to 2. Version 2 indicates whether the producer epoch was bumped, which lets the
 * partition detect a late marker (KIP-1228). A stale coordinator or producer epoch is reported per
 * partition.
 */
public final class WriteTxnMarkersHandler
    implements Handler<WriteTxnMarkers.Request, WriteTxnMarkers.Response> {
  private final PartitionLookup partitions;
  private final MarkerAppender appender;

  public WriteTxnMarkersHandler(
      PartitionTable table, ClusterLookup cluster, MarkerAppender appender) {
    this.partitions = new PartitionLookup(table, cluster);
    this.appender = appender;
  }

  @Override
  public void handle(
      RequestContext context,
      WriteTxnMarkers.Request request,
      Answer<WriteTxnMarkers.Response> answer) {
    int count =
        request.markers().stream()
            .flatMap(marker -> marker.topics().stream())
            .mapToInt(topic -> topic.partitionIndexes().size())
            .sum();
    Outcomes<Short> outcomes =
        new Outcomes<>(count, errors -> answer.send(response(request, errors)));
    boolean allowed =
        context.mayQuietlyInCluster(Operation.ALTER)
            || context.mayInCluster(Operation.CLUSTER_ACTION);
    int part = 0;
    for (WritableTxnMarker marker : request.markers()) {
      for (WritableTxnMarkerTopic topic : marker.topics()) {
        for (int partition : topic.partitionIndexes()) {
          if (allowed) {
            append(marker, topic.name(), partition, outcomes, part++);
          } else {
            outcomes.set(part++, ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code());
          }
        }
      }
    }
  }

  private void append(
      WritableTxnMarker marker, String topic, int partition, Outcomes<Short> outcomes, int part) {
    PartitionLookup.Found found = partitions.leading(topic, partition);
    if (found.partition() == null) {
      outcomes.set(part, found.error().code());
      return;
    }
    appender.append(
        found.partition(),
        new MarkerAppender.Marker(
            marker.producerId(),
            marker.producerEpoch(),
            marker.transactionResult(),
            marker.transactionVersion() >= TxnMarkers.RAISING_VERSION,
            marker.coordinatorEpoch()),
        error -> outcomes.set(part, error.code()));
  }

  private static WriteTxnMarkers.Response response(
      WriteTxnMarkers.Request request, List<Short> errors) {
    List<WritableTxnMarkerResult> markers = new ArrayList<>();
    int part = 0;
    for (WritableTxnMarker marker : request.markers()) {
      List<WritableTxnMarkerTopicResult> topics = new ArrayList<>();
      for (WritableTxnMarkerTopic topic : marker.topics()) {
        List<WritableTxnMarkerPartitionResult> results = new ArrayList<>();
        for (int partition : topic.partitionIndexes()) {
          results.add(new WritableTxnMarkerPartitionResult(partition, errors.get(part++)));
        }
        topics.add(new WritableTxnMarkerTopicResult(topic.name(), results));
      }
      markers.add(new WritableTxnMarkerResult(marker.producerId(), topics));
    }
    return new WriteTxnMarkers.Response(markers);
  }
}
