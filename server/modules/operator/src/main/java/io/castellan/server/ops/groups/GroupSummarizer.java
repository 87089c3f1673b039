package io.castellan.server.ops.groups;

import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the rows of a list of groups ({@link GroupSummary}) from each group's members and offsets.
 * Groups are processed in batches to limit memory use. One instance serves one request.
 */
public final class GroupSummarizer {

  private static final int MAX_BUFFERED_OFFSETS = 20_000;

  private final TopicEndOffsets endOffsets;
  private final ConsumeRates rates;
  private final @Nullable String topic;
  private final Consumer<String> onFailure;
  private final Map<Row, Map<PartitionId, Position>> buffered = new HashMap<>();
  private int bufferedOffsets;

  /** The values collected so far for one group's row in the group list. Unknown values are null. */
  private static final class Row {
    private @Nullable String state;
    private @Nullable Integer members;
    private @Nullable Integer topics;
    private @Nullable Long lag;
    private @Nullable Double consumeRate;
    private boolean consumesTopic;
  }

  /**
   * Creates a builder of the rows of a list of groups.
   *
   * @param topic if not null, only groups that consume this topic are listed, and only their lag on
   *     this topic is counted
   */
  public GroupSummarizer(
      KafkaClusterClient kafka,
      ConsumeRates rates,
      @Nullable String topic,
      Consumer<String> onFailure) {
    this.endOffsets = new TopicEndOffsets(kafka, onFailure);
    this.rates = rates;
    this.topic = topic;
    this.onFailure = onFailure;
  }

  /** Returns one row of a list of groups for each given group, in the same order. */
  public List<GroupSummary> summarize(
      List<ListedGroup> groups, Function<ListedGroup, GroupAdmin> storeOf) {
    Map<ListedGroup, Row> rows = new LinkedHashMap<>();
    groups.forEach(group -> rows.put(group, new Row()));
    groups.stream()
        .collect(Collectors.groupingBy(storeOf))
        .forEach((store, ofStore) -> {
          Map<String, Row> byId = new HashMap<>();
          ofStore.forEach(group -> byId.put(group.id(), rows.get(group)));
          boolean inKafka = ofStore.get(0).type() != GroupType.ZOOKEEPER;
          Function<String, Row> rowOf = id -> byId.getOrDefault(id, new Row());
          GroupScan.forEach(
              store,
              ofStore,
              (id, description) -> addMembers(rowOf.apply(id), description),
              progress -> addOffsets(rowOf.apply(progress.group()), progress, inKafka),
              failure -> onFailure.accept(failure.message()));
        });
    computeBufferedLags();

    List<GroupSummary> summaries = new ArrayList<>();
    rows.forEach((group, row) -> {
      if (topic == null || row.consumesTopic) {
        summaries.add(
            new GroupSummary(
                group.id(),
                group.type(),
                group.protocolType(),
                row.state != null || group.state().isEmpty() ? row.state : group.state(),
                row.members,
                row.topics,
                row.lag,
                row.consumeRate));
      }
    });
    return summaries;
  }

  private void addMembers(Row row, DescribedGroup description) {
    row.state = description.state();
    row.members = description.members().size();
    row.consumesTopic = description.assignedTopics().anyMatch(name -> name.equals(topic));
  }

  private void addOffsets(Row row, GroupScan.Progress progress, boolean inKafka) {
    Map<PartitionId, Position> offsets = progress.positions();
    row.topics =
        (int)
            offsets.entrySet().stream()
                .filter(entry -> entry.getValue().isCommitted())
                .map(entry -> entry.getKey().topic())
                .distinct()
                .count();
    Map<PartitionId, Position> relevant = new HashMap<>(offsets);
    relevant.keySet().removeIf(id -> topic != null && !id.topic().equals(topic));
    row.consumesTopic |= !relevant.isEmpty();
    row.consumeRate = inKafka ? rates.total(progress.group(), relevant.keySet()) : null;
    buffered.put(row, relevant);
    bufferedOffsets += offsets.size();
    if (bufferedOffsets > MAX_BUFFERED_OFFSETS) {
      computeBufferedLags();
    }
  }

  private void computeBufferedLags() {
    endOffsets.load(
        buffered.values().stream()
            .flatMap(offsets -> offsets.keySet().stream())
            .map(PartitionId::topic));
    buffered.forEach((row, offsets) -> row.lag = endOffsets.totalLag(offsets));
    buffered.clear();
    bufferedOffsets = 0;
  }
}
