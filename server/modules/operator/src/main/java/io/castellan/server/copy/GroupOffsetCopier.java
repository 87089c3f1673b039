package io.castellan.server.copy;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.kafkaclient.admin.GroupListing;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads groups' committed offsets, and commits them in a target. Their leader epochs are left out,
 * because a consumer would ignore the target's leaders as stale.
 */
public final class GroupOffsetCopier {
  private static final int GROUPS_IN_FLIGHT = 50;
  private static final int GROUPS_PER_REQUEST = 100;

  /** One committed offset. */
  public record Commit(String topic, int partition, long offset, String metadata) {
    public PartitionId id() {
      return new PartitionId(topic, partition);
    }
  }

  private final ClusterClient target;
  private final CopyReport report;

  /** What has been committed for each group. */
  private final Map<String, Map<PartitionId, Long>> copied = new HashMap<>();

  public GroupOffsetCopier(ClusterClient target, CopyReport report) {
    this.target = target;
    this.report = report;
  }

  /**
   * Returns the offsets in some topics, by group. It sends no FindCoordinator, which could create
   * the offsets topic.
   */
  public static Map<String, List<Commit>> read(
      ClusterClient client, Predicate<String> topics, Consumer<ClusterException> onFailure) {
    return read(
        client,
        topics,
        onFailure,
        (group, error) ->
            onFailure.accept(error.toException("fetch the offsets of group " + group)));
  }

  /** Reports the errors of single groups apart from the other failures. */
  public static Map<String, List<Commit>> read(
      ClusterClient client,
      Predicate<String> topics,
      Consumer<ClusterException> onFailure,
      BiConsumer<String, AdminError> onGroupError) {
    Map<String, List<Commit>> groups = new TreeMap<>();
    Metadata.Response metadata = client.metadata(List.of("__consumer_offsets"));
    if (metadata.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> partition.leaderId() < 0)) {
      onFailure.accept(
          new ClusterException(
              ErrorCode.COORDINATOR_NOT_AVAILABLE,
              "Some groups of cluster " + metadata.clusterId() + " have no coordinator."));
    }
    for (var broker : metadata.brokers()) {
      try {
        List<String> ids =
            client
                .send(broker.nodeId(), GroupCalls.list(broker.nodeId()))
                .orThrow("list the groups")
                .stream()
                .filter(group -> !group.isShareGroup())
                .map(GroupListing::id)
                .toList();
        fetch(
            client,
            broker.nodeId(),
            ids,
            topics,
            found -> groups.put(found.group(), commits(found, topics, onGroupError)),
            onFailure);
      } catch (ClusterException e) {
        onFailure.accept(e);
      }
    }
    groups.values().removeIf(List::isEmpty);
    return groups;
  }

  private static void fetch(
      ClusterClient client,
      int broker,
      List<String> groups,
      Predicate<String> topics,
      Consumer<OffsetCalls.FetchedOffsets> onResult,
      Consumer<ClusterException> onFailure) {
    try {
      for (List<String> some : RequestBatches.of(groups, GROUPS_PER_REQUEST)) {
        client.send(broker, OffsetCalls.fetchAll(some)).forEach(onResult);
      }
    } catch (ClusterException e) {
      if (e.error() != ErrorCode.UNSUPPORTED_VERSION) {
        throw e;
      }
      var partitions = partitionsToName(client, topics);
      forEach(
          groups,
          group -> client.sendAsync(broker, OffsetCalls.fetch(group, partitions), false),
          (group, found) -> onResult.accept(found),
          onFailure);
    }
  }

  /**
   * Event Hubs is reported not to list the offsets of a group without members, so it is asked for
   * each partition as a consumer would. Returns null for other clusters.
   */
  private static @Nullable Map<String, List<Integer>> partitionsToName(
      ClusterClient client, Predicate<String> topics) {
    var chosen =
        client.allMetadata().topics().stream()
            .filter(topic -> topics.test(String.valueOf(topic.name())))
            .toList();
    return chosen.stream().noneMatch(ClusterTopics::hidesReplicas)
        ? null
        : chosen.stream()
            .collect(
                Collectors.toMap(
                    topic -> String.valueOf(topic.name()),
                    topic ->
                        topic.partitions().stream().map(each -> each.partitionIndex()).toList()));
  }

  private static List<Commit> commits(
      OffsetCalls.FetchedOffsets found,
      Predicate<String> topics,
      BiConsumer<String, AdminError> onError) {
    found.failures().keySet().removeIf(id -> !topics.test(id.topic()));
    AdminError error =
        found
            .error()
            .or(AdminError.first(found.failures()))
            .ignoring(ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    if (error.failed()) {
      onError.accept(found.group(), error);
    }
    List<Commit> commits = new ArrayList<>();
    found
        .offsets()
        .forEach((id, at) ->
            commits.add(new Commit(id.topic(), id.partition(), at.offset(), at.metadata())));
    commits.removeIf(commit -> !topics.test(commit.topic));
    return commits;
  }

  /**
   * Commits offsets, at most at the copies' ends, and returns the failures. A group that has moved
   * to the target is not taken back.
   *
   * @param isFinal whether the ends are exact, so that any offset beyond them is wrong
   */
  public List<ClusterException> write(
      Map<String, List<Commit>> groups, Map<PartitionId, Long> ends, boolean isFinal) {
    List<ClusterException> failures = new ArrayList<>();
    Set<String> topics = ends.keySet().stream().map(PartitionId::topic).collect(Collectors.toSet());
    Map<String, List<Commit>> present = read(target, topics::contains, failures::add);
    if (!failures.isEmpty()) {
      return failures;
    }
    copied.keySet().retainAll(groups.keySet());
    BiFunction<String, List<Commit>, Map<PartitionId, Commit>> changes =
        (group, there) ->
            changes(group, groups.getOrDefault(group, List.of()), there, ends, isFinal);
    Set<String> changed = new TreeSet<>(groups.keySet());
    changed.addAll(present.keySet());
    changed.removeIf(
        group -> changes.apply(group, present.getOrDefault(group, List.of())).isEmpty());
    for (var coordinator : coordinators(changed, failures::add).entrySet()) {
      for (List<String> some : RequestBatches.of(coordinator.getValue(), GROUPS_IN_FLIGHT)) {
        // A commit cannot be conditional, and a promotion or a consumer may have committed since.
        Map<String, Map<PartitionId, Commit>> fresh = new TreeMap<>();
        for (var found : target.send(coordinator.getKey(), OffsetCalls.fetchAll(some))) {
          String group = found.group();
          List<ClusterException> errors = new ArrayList<>();
          List<Commit> now =
              commits(
                  found,
                  topics::contains,
                  (id, error) ->
                      errors.add(
                          error.toException(
                              "fetch the offsets of group " + id + " in the target")));
          failures.addAll(errors);
          if (errors.isEmpty()) {
            fresh.put(group, changes.apply(group, now));
          }
        }
        fresh.values().removeIf(Map::isEmpty);
        commitAll(coordinator.getKey(), fresh, failures);
      }
    }
    return failures;
  }

  private void commitAll(
      int coordinator,
      Map<String, Map<PartitionId, Commit>> changes,
      List<ClusterException> failures) {
    forEach(
        changes.keySet(),
        group ->
            target.sendAsync(coordinator, commit(group, requireNonNull(changes.get(group))), false),
        (group, error) -> {
          if (error == ErrorCode.NONE) {
            requireNonNull(changes.get(group))
                .forEach((id, commit) -> copiedOf(group).put(id, commit.offset));
          } else if (error == ErrorCode.UNKNOWN_MEMBER_ID) {
            report.notice(
                "Group "
                    + group
                    + " has members in the target, so its offsets there are left alone.");
          } else if (error != ErrorCode.POLICY_VIOLATION) { // Otherwise a promotion has fenced it.
            failures.add(
                ClusterException.of(
                    error.code(), null, "commit the offsets of group " + group + " in the target"));
          }
        },
        failures::add);
  }

  private Map<PartitionId, Long> copiedOf(String group) {
    return copied.computeIfAbsent(group, key -> new HashMap<>());
  }

  private Map<PartitionId, Commit> changes(
      String group,
      List<Commit> source,
      List<Commit> present,
      Map<PartitionId, Long> ends,
      boolean isFinal) {
    Map<PartitionId, Commit> changes = new HashMap<>();
    Map<PartitionId, Long> offsets = new HashMap<>();
    for (Commit commit : present) {
      long end = ends.getOrDefault(commit.id(), Long.MAX_VALUE);
      if (isFinal && commit.offset > end) {
        changes.put(commit.id(), new Commit(commit.topic, commit.partition, end, ""));
      } else {
        offsets.put(commit.id(), commit.offset);
      }
    }
    for (Commit commit : source) {
      PartitionId id = commit.id();
      Long end = ends.get(id);
      if (end == null) {
        continue;
      }
      long wanted = Math.min(end, commit.offset);
      long current = offsets.getOrDefault(id, -1L);
      if (current == wanted) {
        copiedOf(group).put(id, wanted);
      } else if (current < wanted || current == copiedOf(group).getOrDefault(id, -1L)) {
        changes.put(
            id,
            new Commit(
                commit.topic,
                commit.partition,
                wanted,
                wanted == commit.offset ? commit.metadata : ""));
      } else if (current > commit.offset) {
        report.notice(
            "Group "
                + group
                + " is further in the target's topic "
                + commit.topic
                + " than in the source, and stays there.");
      }
    }
    return changes;
  }

  private Map<Integer, List<String>> coordinators(
      Set<String> groups, Consumer<ClusterException> onFailure) {
    Map<Integer, List<String>> coordinators = new TreeMap<>();
    for (List<String> some : RequestBatches.of(groups, GROUPS_PER_REQUEST)) {
      target
          .sendToAnyBroker(GroupCalls.coordinators(some))
          .forEach((group, found) -> {
            if (found.error().failed()) {
              onFailure.accept(
                  found
                      .error()
                      .toException("find the coordinator of group " + group + " in the target"));
            } else {
              coordinators.computeIfAbsent(found.value(), id -> new ArrayList<>()).add(group);
            }
          });
    }
    return coordinators;
  }

  private static KafkaCall<?, ErrorCode> commit(String group, Map<PartitionId, Commit> commits) {
    Map<PartitionId, OffsetCalls.GroupOffset> offsets = new HashMap<>();
    commits.forEach((id, c) -> offsets.put(id, new OffsetCalls.GroupOffset(c.offset, c.metadata)));
    return OffsetCalls.commit(group, offsets).map(errors -> AdminError.first(errors).code());
  }

  /** Pipelines one call for each group. */
  private static <T> void forEach(
      Collection<String> groups,
      Function<String, CompletableFuture<T>> call,
      BiConsumer<String, T> onResult,
      Consumer<ClusterException> onFailure) {
    for (List<String> some : RequestBatches.of(groups, GROUPS_IN_FLIGHT)) {
      List<CompletableFuture<T>> results = some.stream().map(call).toList();
      for (int i = 0; i < some.size(); i++) {
        try {
          onResult.accept(some.get(i), ClusterClient.await(results.get(i)));
        } catch (ClusterException e) {
          onFailure.accept(e);
        }
      }
    }
  }
}
