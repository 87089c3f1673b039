package io.castellan.server.console.groups;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.OffsetReset;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A preview of an offset reset: the offsets that the reset would commit. Computing the preview does
 * not change the group.
 */
public record OffsetResetPreview(
    @OpenApiDescription("The offsets can be set only while this is 0") int members,
    @OpenApiDescription("The topics in which the group has offsets") List<String> topics,
    List<OffsetReset.OffsetChange> changes,
    @OpenApiDescription("What was left out or adjusted, and why") List<String> notes,
    @OpenApiDescription("The value to send to POST /groups/{group}/offsets")
        List<GroupActions.PartitionOffset> offsets) {

  /**
   * Limits the partitions in one offset reset, so that the HTTP request that applies it does not
   * exceed the body limits.
   */
  private static final int MAX_PARTITIONS = 20_000;

  static OffsetResetPreview fetch(
      GroupAdminFactory stores, UserSession session, OffsetResetRequest input) {
    GroupAdmin.Snapshot snapshot = stores.open(session, input.address()).load(input.address().id());
    List<String> notes = new ArrayList<>();
    List<OffsetReset.OffsetChange> changes =
        input.to() == null
            ? List.of()
            : input
                .reset()
                .plan(
                    session.kafka(),
                    snapshot.offsets(),
                    selectPartitions(session.kafka(), snapshot.offsets().keySet(), input),
                    notes::add);
    return new OffsetResetPreview(
        snapshot.description().members().size(),
        snapshot.topics(),
        changes,
        notes,
        changes.stream()
            .map(c -> new GroupActions.PartitionOffset(c.topic(), c.partition(), c.newOffset()))
            .toList());
  }

  private static Set<PartitionId> selectPartitions(
      KafkaClusterClient kafka, Set<PartitionId> committed, OffsetResetRequest input) {
    String topic = input.topic();
    Set<PartitionId> selected =
        topic == null ? committed : OffsetReset.partitionsOf(kafka, topic, input.partitions());
    if (selected.size() > MAX_PARTITIONS) {
      throw OperationException.badRequest(
          "At most "
              + NumberAndTimeFormatter.count(MAX_PARTITIONS, "partition")
              + " can be reset at once. Choose a topic or some of its partitions.");
    }
    return selected;
  }
}
