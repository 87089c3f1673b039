package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reads the members and offsets of many groups, in batches that bound the memory in use. */
public final class GroupScan {
  private static final int GROUPS_PER_BATCH = 200;
  private static final DescribedGroup EMPTY =
      new DescribedGroup(ListedGroup.EMPTY_STATE, "", List.of());

  private GroupScan() {}

  /** A group's positions, including those in assigned partitions that have no committed offset. */
  public record Progress(String group, boolean hasMembers, Map<PartitionId, Position> positions) {}

  /** Reports each of Kafka's groups whose offsets can be fetched. */
  public static void forEach(
      KafkaClusterClient kafka, Consumer<Progress> onGroup, Consumer<String> onFailure) {
    GroupAdmin store = new KafkaGroupAdmin(kafka);
    forEach(
        store,
        store.list(onFailure),
        (id, description) -> {},
        onGroup,
        failure -> onFailure.accept(failure.message()));
  }

  /** Reports the description and then the progress of each group, as far as they can be fetched. */
  static void forEach(
      GroupAdmin store,
      List<ListedGroup> groups,
      BiConsumer<String, DescribedGroup> onDescription,
      Consumer<Progress> onProgress,
      Consumer<GroupFailure> onFailure) {
    for (List<ListedGroup> batch : RequestBatches.of(groups, GROUPS_PER_BATCH)) {
      Map<String, GroupType> types = new HashMap<>();
      batch.forEach(group -> types.put(group.id(), group.type()));
      Map<String, DescribedGroup> descriptions = describe(store, batch, onFailure);
      descriptions.forEach(onDescription);
      store.forEachOffsets(
          batch,
          (id, offsets) -> {
            DescribedGroup description = descriptions.getOrDefault(id, EMPTY);
            onProgress.accept(
                new Progress(
                    id,
                    !description.members().isEmpty(),
                    description.positions(types.getOrDefault(id, GroupType.OTHER), offsets)));
          },
          onFailure);
    }
  }

  /** A group that is listed as empty needs no request. */
  private static Map<String, DescribedGroup> describe(
      GroupAdmin store, List<ListedGroup> groups, Consumer<GroupFailure> onFailure) {
    Map<String, DescribedGroup> descriptions = new HashMap<>();
    List<ListedGroup> mayHaveMembers = new ArrayList<>();
    for (ListedGroup group : groups) {
      if (group.state().equals(ListedGroup.EMPTY_STATE)) {
        descriptions.put(group.id(), EMPTY);
      } else {
        mayHaveMembers.add(group);
      }
    }
    if (!mayHaveMembers.isEmpty()) {
      descriptions.putAll(store.describe(mayHaveMembers, onFailure));
    }
    return descriptions;
  }
}
