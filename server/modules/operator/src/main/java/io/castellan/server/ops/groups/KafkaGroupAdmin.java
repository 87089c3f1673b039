package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.kafkaclient.admin.OffsetCalls;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Accesses the groups that Kafka's group coordinators manage, as opposed to those stored in
 * ZooKeeper. One instance serves one command or request.
 */
public final class KafkaGroupAdmin implements GroupAdmin {
  private static final String OFFSETS_TOPIC = "__consumer_offsets";

  private final KafkaClusterClient kafka;

  /** The groups that were listed but not loaded, so that loading many takes one listing. */
  private final Map<String, ListedGroup> listed = new HashMap<>();

  public KafkaGroupAdmin(KafkaClusterClient kafka) {
    this.kafka = kafka;
  }

  @Override
  public List<ListedGroup> list(Consumer<String> onFailure) {
    Metadata.Response metadata = kafka.metadata(List.of(OFFSETS_TOPIC));
    List<Integer> brokers =
        metadata.brokers().stream().map(Metadata.Response.Broker::nodeId).toList();
    if (hasOfflinePartition(metadata)) {
      onFailure.accept(
          "A partition of " + OFFSETS_TOPIC + " has no leader, so its groups are not available.");
    }
    return kafka.admin().groups(brokers, failure -> onFailure.accept(failure.getMessage())).stream()
        .map(group ->
            new ListedGroup(
                group.id(),
                GroupType.of(group.type(), group.protocolType()),
                group.protocolType(),
                group.state(),
                group.coordinatorId()))
        .toList();
  }

  private static boolean hasOfflinePartition(Metadata.Response metadata) {
    return metadata.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> partition.leaderId() < 0);
  }

  @Override
  public Map<String, DescribedGroup> describe(
      List<ListedGroup> groups, Consumer<GroupFailure> onFailure) {
    Map<GroupType, Map<Integer, List<String>>> batches = new TreeMap<>();
    for (ListedGroup group : groups) {
      batches
          .computeIfAbsent(group.type(), type -> new TreeMap<>())
          .computeIfAbsent(group.coordinatorId(), id -> new ArrayList<>())
          .add(group.id());
    }
    List<ConsumerGroupDescriber.Result> results = new ArrayList<>();
    batches.forEach((type, byCoordinator) -> {
      Map<Integer, KafkaCall<?, List<ConsumerGroupDescriber.Result>>> calls = new TreeMap<>();
      byCoordinator.forEach(
          (broker, ids) -> calls.put(broker, ConsumerGroupDescriber.of(type, ids)));
      kafka
          .sendToEach(calls, down -> onFailure.accept(GroupFailure.unavailable(down)))
          .values()
          .forEach(results::addAll);
    });

    Map<String, DescribedGroup> descriptions = new HashMap<>();
    for (ConsumerGroupDescriber.Result result : results) {
      if (result.errorCode() == 0) {
        descriptions.put(result.id(), result.description());
      } else if (result.errorCode() != ErrorCode.GROUP_ID_NOT_FOUND.code()) {
        onFailure.accept(
            new GroupFailure(
                "group " + result.id(),
                ErrorCode.forCode(result.errorCode()),
                ClusterException.describe(result.errorCode(), null, "describe some groups")));
      }
    }
    return descriptions;
  }

  @Override
  public void forEachOffsets(
      List<ListedGroup> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<GroupFailure> onFailure) {
    CommittedOffsets.forEach(kafka, groups, onGroup, onFailure);
  }

  @Override
  public Snapshot load(String id) {
    return loadAvailable(
        id,
        message -> {
          throw OperationException.unavailable(message);
        });
  }

  @Override
  public Snapshot loadAvailable(String id, Consumer<String> onOmitted) {
    ListedGroup group = find(id);
    ConsumerGroupDescriber.Result result =
        kafka
            .send(group.coordinatorId(), ConsumerGroupDescriber.of(group.type(), List.of(id)))
            .get(0);
    ClusterException.check(result.errorCode(), null, "describe group " + id);
    Map<String, Map<PartitionId, Position>> fetched = new HashMap<>();
    Set<String> failures = new LinkedHashSet<>();
    forEachOffsets(List.of(group), fetched::put, failure -> failures.add(failure.message()));
    Map<PartitionId, Position> offsets = fetched.get(id);
    if (offsets == null) {
      throw OperationException.unavailable(String.join(" ", failures));
    }
    failures.forEach(onOmitted);
    return new Snapshot(group, result.description(), offsets);
  }

  /**
   * Finds a group by listing all groups. FindCoordinator is avoided because it does not return the
   * group's type. It would also create the offsets topic, and reading must have no side effects.
   */
  private ListedGroup find(String id) {
    List<String> failures = new ArrayList<>();
    if (!listed.containsKey(id)) {
      list(failures::add).forEach(group -> listed.put(group.id(), group));
    }
    ListedGroup group = listed.remove(id);
    if (group != null) {
      return group;
    }
    // The group is not listed. Send DescribeGroups to find out whether it is missing or an ACL
    // hides it. Any broker can check the ACLs, even if it is not the group's coordinator.
    short error =
        kafka
            .sendToAnyBroker(ConsumerGroupDescriber.of(GroupType.CLASSIC, List.of(id)))
            .get(0)
            .errorCode();
    if (error == ErrorCode.GROUP_AUTHORIZATION_FAILED.code()) {
      ClusterException.check(error, null, "describe group " + id);
    }
    throw failures.isEmpty()
        ? OperationException.notFound(
            "Group "
                + id
                + " does not exist in Kafka. A group is removed once it has no members and no"
                + " offsets.")
        : OperationException.unavailable("Cannot find group " + id + ". " + failures.get(0));
  }

  @Override
  public void setOffsets(ListedGroup group, Map<PartitionId, Long> offsets) {
    Map<PartitionId, OffsetCalls.GroupOffset> commits = new TreeMap<>();
    offsets.forEach((id, offset) -> commits.put(id, new OffsetCalls.GroupOffset(offset, "")));
    KafkaCall<?, Map<PartitionId, AdminError>> call =
        group.type() == GroupType.SHARE
            ? OffsetCalls.alterShare(group.id(), offsets)
            : OffsetCalls.commit(group.id(), commits);
    Map<PartitionId, AdminError> errors = new TreeMap<>();
    errors.putAll(kafka.admin().askCoordinator(group.id(), call, AdminError::first));
    errors.values().removeIf(error -> !error.failed());
    if (errors.isEmpty()) {
      return;
    }
    AdminError error = AdminError.first(errors);
    rejectIfActive(group, error, "reset the offsets of");
    error.check(
        "reset the offset of "
            + Collections.min(errors.keySet())
            + (errors.size() > 1
                ? " and " + NumberAndTimeFormatter.count(errors.size() - 1, "other partition")
                : "")
            + (errors.size() < offsets.size() ? ", although the other offsets were reset" : ""));
  }

  @Override
  public void deleteOffsets(Snapshot snapshot, String topic, List<Integer> partitions) {
    ListedGroup group = snapshot.group();
    AdminError error =
        change(
            group,
            group.type() == GroupType.SHARE
                ? OffsetCalls.deleteShare(group.id(), topic)
                : OffsetCalls.delete(group.id(), topic, partitions));
    if (error.is(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC)) {
      throw OperationException.conflict(
          "Group %s still subscribes to %s. Stop the consumers of that topic first."
              .formatted(group.id(), topic));
    }
    rejectIfActive(group, error, "delete offsets of");
    error.check("delete the offsets of group " + group.id() + " in " + topic);
  }

  @Override
  public void delete(ListedGroup group) {
    AdminError error = change(group, GroupCalls.delete(group.id()));
    rejectIfActive(group, error, "delete");
    error.check("delete group " + group.id());
  }

  private AdminError change(ListedGroup group, KafkaCall<?, AdminError> call) {
    return kafka.admin().askCoordinator(group.id(), call, error -> error);
  }

  /** Throws if the error shows that a member has joined since the group was found to be empty. */
  private static void rejectIfActive(ListedGroup group, AdminError error, String attempt) {
    if (error.is(
        ErrorCode.NON_EMPTY_GROUP, ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.REBALANCE_IN_PROGRESS)) {
      throw group.stillActive(attempt);
    }
  }
}
