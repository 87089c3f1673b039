package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.Position;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * One console user's access to the members and offsets of groups, which are stored either in Kafka
 * or in ZooKeeper.
 */
public interface GroupAdmin {

  /** One group with its members and its offsets. */
  record Snapshot(
      ListedGroup group, DescribedGroup description, Map<PartitionId, Position> offsets) {

    public boolean isActive() {
      return !description.members().isEmpty();
    }
  }

  /** Returns the groups that the user may see. */
  List<ListedGroup> list(Consumer<String> onFailure);

  /**
   * Describes the given groups and returns the descriptions by group id. Groups that cannot be
   * described are omitted.
   */
  Map<String, DescribedGroup> describe(List<ListedGroup> groups, Consumer<String> onFailure);

  /**
   * Calls {@code onGroup} with each group's id and offsets. Groups whose offsets cannot be fetched
   * are skipped.
   */
  void forEachOffsets(
      List<ListedGroup> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<String> onFailure);

  /**
   * Returns a group with its members and offsets. Throws an exception if any part of the group
   * cannot be read.
   */
  Snapshot load(String id);

  /** Sets offsets of a group that has no members. */
  void setOffsets(ListedGroup group, Map<PartitionId, Long> offsets);

  /**
   * Deletes a group's offsets in a topic to which no member subscribes.
   *
   * @param partitions all partitions of the topic in which the group has an offset
   */
  void deleteOffsets(Snapshot group, String topic, List<Integer> partitions);

  /** Deletes a group that has no members, and its offsets. */
  void delete(ListedGroup group);
}
