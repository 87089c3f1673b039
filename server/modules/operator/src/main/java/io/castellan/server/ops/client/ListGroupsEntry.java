package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A group as ListGroups reports it, with the broker that coordinates it.
 *
 * @param type classic, consumer, share or streams; empty before Kafka 3.8
 * @param protocolType such as consumer or connect; empty for a group that only commits offsets
 * @param state empty before Kafka 2.6
 */
public record ListGroupsEntry(
    String id, int coordinatorId, String type, String protocolType, String state) {

  /**
   * Returns the groups of the given brokers that the user may describe, sorted by id.
   *
   * @param onFailure receives the message for each broker whose groups are missing or incomplete
   */
  public static List<ListGroupsEntry> list(
      KafkaClusterClient kafka, Collection<Integer> brokerIds, Consumer<String> onFailure) {
    ListGroups.Request request = new ListGroups.Request(List.of(), List.of());
    Map<Integer, KafkaCall<?, ListGroups.Response>> calls = new TreeMap<>();
    brokerIds.forEach(id -> calls.put(id, KafkaCall.of(request, ListGroups.Response.class)));

    // While a coordinator moves, two brokers may list the same group.
    Map<String, ListGroupsEntry> groups = new TreeMap<>();
    kafka
        .sendToEach(calls, onFailure)
        .forEach(
            (brokerId, response) -> {
              if (response.errorCode() != 0) {
                onFailure.accept(
                    ClusterException.describe(
                        response.errorCode(), null, "list the groups of broker " + brokerId));
              }
              for (ListGroups.Response.ListedGroup group : response.groups()) {
                groups.put(
                    group.groupId(),
                    new ListGroupsEntry(
                        group.groupId(),
                        brokerId,
                        group.groupType(),
                        group.protocolType(),
                        group.groupState()));
              }
            });
    return new ArrayList<>(groups.values());
  }

  /** Returns whether this is a share group (KIP-932), which has start offsets, not commits. */
  public boolean isShareGroup() {
    return type.equalsIgnoreCase("share") || protocolType.equals("share");
  }
}
