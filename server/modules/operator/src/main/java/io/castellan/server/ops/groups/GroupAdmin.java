package io.castellan.server.ops.groups;

import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.Position;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One user's access to the members and offsets of groups, which are stored either in Kafka or in
 * ZooKeeper.
 */
public interface GroupAdmin {

  /** One group with its members and its offsets. */
  record Snapshot(
      ListedGroup group, DescribedGroup description, Map<PartitionId, Position> offsets) {

    public boolean isActive() {
      return !description.members().isEmpty();
    }

    /** Returns the group, or throws if it has members. The attempt follows "Cannot". */
    public ListedGroup inactive(String attempt) {
      if (isActive()) {
        throw group.stillActive(attempt);
      }
      return group;
    }

    /** Returns the topics in which the group has offsets, in order. */
    public List<String> topics() {
      return offsets.keySet().stream().map(PartitionId::topic).distinct().sorted().toList();
    }

    /** Returns the partitions of a topic in which the group has an offset. */
    public List<Integer> partitionsIn(String topic) {
      return offsets.keySet().stream()
          .filter(id -> id.topic().equals(topic))
          .map(PartitionId::partition)
          .toList();
    }

    /** Returns a group that does not exist yet, and that its first offsets will create. */
    public static Snapshot ofNew(String id, GroupType type) {
      return new Snapshot(
          new ListedGroup(id, type, "", ListedGroup.EMPTY_STATE, -1),
          new DescribedGroup(ListedGroup.EMPTY_STATE, "", List.of()),
          Map.of());
    }
  }

  /** Returns the groups that the user may see. */
  List<ListedGroup> list(Consumer<String> onFailure);

  /**
   * Describes the given groups and returns the descriptions by group id. Groups that cannot be
   * described are omitted.
   */
  Map<String, DescribedGroup> describe(List<ListedGroup> groups, Consumer<GroupFailure> onFailure);

  /**
   * Calls {@code onGroup} with each group's id and offsets. Groups whose offsets cannot be fetched
   * are skipped.
   */
  void forEachOffsets(
      List<ListedGroup> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<GroupFailure> onFailure);

  /**
   * Returns a group with its members and offsets. Throws an exception if any part of the group
   * cannot be read.
   */
  Snapshot load(String id);

  /** Like {@link #load}, but reports and leaves out a partition whose offset cannot be read. */
  default Snapshot loadAvailable(String id, Consumer<String> onOmitted) {
    return load(id);
  }

  /** Like {@link #load}, but returns null for a group that is known not to exist. */
  default @Nullable Snapshot loadIfExists(String id) {
    try {
      return load(id);
    } catch (OperationException e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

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
