package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The lag of groups in each partition, as far as it could be read.
 *
 * @param entries sorted by group and partition
 */
public record LagReport(List<Entry> entries, List<GroupFailure> failures) {
  /** A group's position in one log. */
  public record Entry(String group, PartitionId partition, Position position, LogRange log) {}

  /** Reads the lag of one group or, for null, of all. Throws if no broker responds. */
  public static LagReport fetch(KafkaClusterClient kafka, @Nullable String only) {
    List<GroupFailure> failures = new ArrayList<>();
    var positions = positions(new KafkaGroupAdmin(kafka), only, failures);
    List<String> causes = new ArrayList<>();
    var ends = new TopicEndOffsets(kafka, causes::add);
    ends.load(
        positions.values().stream().flatMap(own -> own.keySet().stream()).map(PartitionId::topic));
    List<Entry> entries = new ArrayList<>();
    Set<PartitionId> leaderless = new TreeSet<>();
    for (var group : positions.entrySet()) {
      group
          .getValue()
          .forEach((id, position) -> {
            LogRange log = ends.log(id);
            if (log != null) {
              entries.add(new Entry(group.getKey(), id, position, log));
            } else if (ends.exists(id)) {
              leaderless.add(id);
            } else if (position.isCommitted() && ends.error(id.topic()) != ErrorCode.NONE) {
              // A mere assignment may name an invalid topic, or one that the user may not
              // describe.
              failures.add(failure("topic " + id.topic(), ends.error(id.topic())));
            }
          });
    }
    leaderless.forEach(id -> failures.add(failure(id.toString(), ErrorCode.LEADER_NOT_AVAILABLE)));
    causes.removeIf(cause -> leaderless.isEmpty() || cause.equals(TopicEndOffsets.INCOMPLETE));
    causes.forEach(cause ->
        failures.add(failure("some partitions (" + cause + ")", ErrorCode.LEADER_NOT_AVAILABLE)));
    return new LagReport(entries, failures);
  }

  /**
   * Returns whether something is missing that may be back when a leader or coordinator has moved.
   */
  public boolean isRetriable() {
    return failures.stream().anyMatch(failure -> failure.error().isRetriable());
  }

  private static Map<String, Map<PartitionId, Position>> positions(
      GroupAdmin store, @Nullable String only, List<GroupFailure> failures) {
    List<GroupFailure> unlisted = new ArrayList<>();
    List<ListedGroup> groups =
        store.list(message -> unlisted.add(GroupFailure.unavailable(message))).stream()
            .filter(group -> only == null || only.equals(group.id()))
            .toList();
    if (only != null && groups.isEmpty() && unlisted.isEmpty()) {
      failures.add(failure("group " + only, ErrorCode.GROUP_ID_NOT_FOUND));
    } else if (only == null || groups.isEmpty()) {
      failures.addAll(unlisted);
    }
    Map<String, Map<PartitionId, Position>> positions = new TreeMap<>();
    // A share group's lag does not depend on its members.
    store.forEachOffsets(
        groups.stream().filter(group -> group.type() == GroupType.SHARE).toList(),
        (id, offsets) -> positions.put(id, new TreeMap<>(offsets)),
        failures::add);
    GroupScan.forEach(
        store,
        groups.stream().filter(group -> group.type() != GroupType.SHARE).toList(),
        (id, description) -> {},
        progress -> positions.put(progress.group(), new TreeMap<>(progress.positions())),
        failure -> {
          // As with its offsets, a group's topics that the user may not describe are no error.
          if (failure.error() != ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
            failures.add(failure);
          }
        });
    return positions;
  }

  private static GroupFailure failure(String subject, ErrorCode error) {
    return new GroupFailure(
        subject, error, new AdminError(error, null).describe("read the lag of " + subject));
  }
}
