package io.castellan.server.console.groups;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.groups.GroupAdmin;
import io.castellan.server.ops.groups.ListedGroup;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Sets and deletes the offsets of groups, and deletes groups. */
public final class GroupActions {
  private GroupActions() {}

  /** The offset of the next record that a group is to consume from a partition. */
  public record PartitionOffset(String topic, int partition, long offset) {}

  record NewOffsets(
      @OpenApiDescription(GroupUrlParameters.GROUP_DESCRIPTION) String group,
      @OpenApiDescription(GroupUrlParameters.STORAGE_DESCRIPTION)
          GroupUrlParameters.@Nullable OffsetStorage storage,
      @OpenApiDescription("Set exactly as given; GET /groups/{group}/reset computes them")
          List<PartitionOffset> offsets) {
    NewOffsets {
      if (offsets.isEmpty()) {
        throw OperationException.badRequest("offsets must have at least one partition.");
      }
    }

    GroupUrlParameters address() {
      return new GroupUrlParameters(group, storage);
    }
  }

  record TopicOffsets(
      @OpenApiDescription(GroupUrlParameters.GROUP_DESCRIPTION) String group,
      @OpenApiDescription(GroupUrlParameters.STORAGE_DESCRIPTION)
          GroupUrlParameters.@Nullable OffsetStorage storage,
      String topic) {
    GroupUrlParameters address() {
      return new GroupUrlParameters(group, storage);
    }
  }

  static String deleteOffsets(GroupAdminFactory stores, UserSession session, TopicOffsets input) {
    GroupAdmin store = stores.open(session, input.address());
    GroupAdmin.Snapshot snapshot = store.load(input.address().id());
    List<Integer> partitions = snapshot.partitionsIn(input.topic());
    String group = input.address().displayName();
    if (partitions.isEmpty()) {
      throw OperationException.notFound(
          "Group " + group + " has no offsets in " + input.topic() + ".");
    }
    store.deleteOffsets(snapshot, input.topic(), partitions);
    return "Deleted the offsets of group " + group + " in " + input.topic() + ".";
  }

  static String setOffsets(GroupAdminFactory stores, UserSession session, NewOffsets input) {
    Map<PartitionId, Long> offsets = new TreeMap<>();
    for (PartitionOffset entry : input.offsets()) {
      PartitionId id = new PartitionId(entry.topic(), entry.partition());
      if (entry.offset() < 0) {
        throw OperationException.badRequest("The offset of " + id + " must be 0 or more.");
      } else if (offsets.put(id, entry.offset()) != null) {
        throw OperationException.badRequest("offsets has " + id + " more than once.");
      }
    }
    GroupAdmin store = stores.open(session, input.address());
    ListedGroup group = store.load(input.address().id()).inactive("reset the offsets of");
    requirePartitionsExist(session.kafka(), offsets.keySet());
    store.setOffsets(group, offsets);
    return "Reset the offsets of group "
        + group.id()
        + " in "
        + NumberAndTimeFormatter.count(offsets.size(), "partition")
        + ".";
  }

  /**
   * Checks that all partitions exist before their offsets are committed. Otherwise the coordinator
   * would reject only the unknown partition and still commit the other offsets.
   */
  private static void requirePartitionsExist(
      KafkaClusterClient kafka, Set<PartitionId> partitions) {
    Map<String, Integer> counts = new HashMap<>();
    kafka
        .allMetadata()
        .topics()
        .forEach(topic -> counts.put(String.valueOf(topic.name()), topic.partitions().size()));
    for (PartitionId id : partitions) {
      // If the topic is missing from the metadata, kafka.topic() throws an exception that says why.
      int count = counts.computeIfAbsent(id.topic(), name -> kafka.topic(name).partitions().size());
      if (id.partition() < 0 || id.partition() >= count) {
        throw OperationException.notFound(
            "Topic " + id.topic() + " has no partition " + id.partition() + ".");
      }
    }
  }

  static String delete(GroupAdminFactory stores, UserSession session, GroupUrlParameters address) {
    GroupAdmin store = stores.open(session, address);
    store.delete(store.load(address.id()).inactive("delete"));
    return "Deleted group " + address.displayName() + ".";
  }
}
