package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.kafka.protocol.message.DeleteShareGroupOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetDelete;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.CommittedOffsets;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import io.castellan.server.ops.client.ListGroupsEntry;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Accesses the groups that Kafka's group coordinators manage, as opposed to those stored in
 * ZooKeeper.
 */
public final class KafkaGroupAdmin implements GroupAdmin {
  private static final String OFFSETS_TOPIC = "__consumer_offsets";

  /** Later OffsetCommit versions identify topics by id, and older clusters have no topic ids. */
  private static final int LAST_COMMIT_VERSION_WITH_TOPIC_NAMES = 9;

  private final KafkaClusterClient kafka;

  public KafkaGroupAdmin(KafkaClusterClient kafka) {
    this.kafka = kafka;
  }

  @Override
  public List<ListedGroup> list(Consumer<String> onFailure) {
    List<Integer> brokers =
        kafka.metadata(List.of()).brokers().stream().map(Metadata.Response.Broker::nodeId).toList();
    if (hasOfflineCoordinator()) {
      onFailure.accept(
          "A partition of " + OFFSETS_TOPIC + " has no leader, so its groups are not available.");
    }
    return ListGroupsEntry.list(kafka, brokers, onFailure).stream()
        .map(
            group ->
                new ListedGroup(
                    group.id(),
                    GroupType.of(group.type(), group.protocolType()),
                    group.protocolType(),
                    group.state(),
                    group.coordinatorId()))
        .toList();
  }

  private boolean hasOfflineCoordinator() {
    return kafka.metadata(List.of(OFFSETS_TOPIC)).topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> partition.leaderId() < 0);
  }

  @Override
  public Map<String, DescribedGroup> describe(
      List<ListedGroup> groups, Consumer<String> onFailure) {
    Map<GroupType, Map<Integer, List<String>>> batches = new TreeMap<>();
    for (ListedGroup group : groups) {
      batches
          .computeIfAbsent(group.type(), type -> new TreeMap<>())
          .computeIfAbsent(group.coordinatorId(), id -> new ArrayList<>())
          .add(group.id());
    }
    List<ConsumerGroupDescriber.Result> results = new ArrayList<>();
    batches.forEach(
        (type, byCoordinator) -> {
          Map<Integer, KafkaCall<?, List<ConsumerGroupDescriber.Result>>> calls = new TreeMap<>();
          byCoordinator.forEach(
              (broker, ids) -> calls.put(broker, ConsumerGroupDescriber.of(type, ids)));
          kafka.sendToEach(calls, onFailure).values().forEach(results::addAll);
        });

    Map<String, DescribedGroup> descriptions = new HashMap<>();
    for (ConsumerGroupDescriber.Result result : results) {
      if (result.errorCode() == 0) {
        descriptions.put(result.id(), result.description());
      } else if (result.errorCode() != ErrorCode.GROUP_ID_NOT_FOUND.code()) {
        onFailure.accept(
            ClusterException.describe(result.errorCode(), null, "describe some groups"));
      }
    }
    return descriptions;
  }

  @Override
  public void forEachOffsets(
      List<ListedGroup> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<String> onFailure) {
    List<ListGroupsEntry> coordinated =
        groups.stream()
            .map(
                group ->
                    new ListGroupsEntry(
                        group.id(),
                        group.coordinatorId(),
                        group.type() == GroupType.SHARE ? "share" : "",
                        "",
                        group.state()))
            .toList();
    CommittedOffsets.forEach(kafka, coordinated, onGroup, onFailure);
  }

  @Override
  public Snapshot load(String id) {
    ListedGroup group = find(id);
    ConsumerGroupDescriber.Result result =
        kafka
            .send(group.coordinatorId(), ConsumerGroupDescriber.of(group.type(), List.of(id)))
            .get(0);
    KafkaErrorTranslator.check(result.errorCode(), null, "describe group " + id);
    Map<PartitionId, Position> offsets = new HashMap<>();
    forEachOffsets(
        List.of(group),
        (groupId, positions) -> offsets.putAll(positions),
        failure -> {
          throw OperationException.unavailable(failure);
        });
    return new Snapshot(group, result.description(), offsets);
  }

  /**
   * Finds a group by listing all groups. FindCoordinator is avoided because it does not return the
   * group's type. It would also create the offsets topic, and viewing a page must have no side
   * effects.
   */
  private ListedGroup find(String id) {
    List<String> failures = new ArrayList<>();
    for (ListedGroup group : list(failures::add)) {
      if (group.id().equals(id)) {
        return group;
      }
    }
    // The group is not listed. Send DescribeGroups to find out whether it is missing or an ACL
    // hides it. Any broker can check the ACLs, even if it is not the group's coordinator.
    short error =
        kafka
            .sendToAnyBroker(ConsumerGroupDescriber.of(GroupType.CLASSIC, List.of(id)))
            .get(0)
            .errorCode();
    if (error == ErrorCode.GROUP_AUTHORIZATION_FAILED.code()) {
      KafkaErrorTranslator.check(error, null, "describe group " + id);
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
    Map<PartitionId, Short> errors =
        group.type() == GroupType.SHARE
            ? alterStartOffsets(group, offsets)
            : commit(group, offsets);
    errors.values().removeIf(error -> error == 0);
    if (errors.isEmpty()) {
      return;
    }
    PartitionId first = Collections.min(errors.keySet());
    short error = Objects.requireNonNull(errors.get(first));
    rejectIfActive(group, error, "reset the offsets of");
    int applied = offsets.size() - errors.size();
    KafkaErrorTranslator.check(
        error,
        null,
        "reset the offset of "
            + first
            + (errors.size() > 1
                ? " and " + NumberAndTimeFormatter.count(errors.size() - 1, "other partition")
                : "")
            + (applied > 0 ? ", although the other offsets were reset" : ""));
  }

  private Map<PartitionId, Short> commit(ListedGroup group, Map<PartitionId, Long> offsets) {
    var topics =
        PartitionId.byTopic(
            offsets,
            (index, offset) -> new OffsetCommit.Request.Partition(index, offset, -1, -1, ""),
            (name, partitions) -> new OffsetCommit.Request.Topic(name, Uuid.ZERO, partitions));
    OffsetCommit.Response response =
        kafka.send(
            group.coordinatorId(),
            KafkaCall.of(
                    new OffsetCommit.Request(group.id(), -1, "", null, -1, topics),
                    OffsetCommit.Response.class)
                .versions(2, LAST_COMMIT_VERSION_WITH_TOPIC_NAMES));
    Map<PartitionId, Short> errors = new HashMap<>();
    for (OffsetCommit.Response.Topic topic : response.topics()) {
      topic
          .partitions()
          .forEach(
              p -> errors.put(new PartitionId(topic.name(), p.partitionIndex()), p.errorCode()));
    }
    return errors;
  }

  private Map<PartitionId, Short> alterStartOffsets(
      ListedGroup group, Map<PartitionId, Long> offsets) {
    var topics =
        PartitionId.byTopic(
            offsets,
            AlterShareGroupOffsets.Request.Partition::new,
            AlterShareGroupOffsets.Request.Topic::new);
    AlterShareGroupOffsets.Response response =
        kafka.send(
            group.coordinatorId(),
            KafkaCall.of(
                new AlterShareGroupOffsets.Request(group.id(), topics),
                AlterShareGroupOffsets.Response.class));
    rejectIfActive(group, response.errorCode(), "reset the offsets of");
    KafkaErrorTranslator.check(
        response.errorCode(), response.errorMessage(), "reset the offsets of group " + group.id());
    Map<PartitionId, Short> errors = new HashMap<>();
    for (AlterShareGroupOffsets.Response.Topic topic : response.responses()) {
      topic
          .partitions()
          .forEach(
              p ->
                  errors.put(
                      new PartitionId(topic.topicName(), p.partitionIndex()), p.errorCode()));
    }
    return errors;
  }

  @Override
  public void deleteOffsets(Snapshot snapshot, String topic, List<Integer> partitions) {
    ListedGroup group = snapshot.group();
    List<Short> errors = new ArrayList<>();
    if (group.type() == GroupType.SHARE) {
      var request =
          new DeleteShareGroupOffsets.Request(
              group.id(), List.of(new DeleteShareGroupOffsets.Request.Topic(topic)));
      var response =
          kafka.send(
              group.coordinatorId(), KafkaCall.of(request, DeleteShareGroupOffsets.Response.class));
      errors.add(response.errorCode());
      response.responses().forEach(result -> errors.add(result.errorCode()));
    } else {
      var indexes = partitions.stream().map(OffsetDelete.Request.Partition::new).toList();
      var request =
          new OffsetDelete.Request(
              group.id(), List.of(new OffsetDelete.Request.Topic(topic, indexes)));
      var response =
          kafka.send(group.coordinatorId(), KafkaCall.of(request, OffsetDelete.Response.class));
      errors.add(response.errorCode());
      response
          .topics()
          .forEach(result -> result.partitions().forEach(p -> errors.add(p.errorCode())));
    }
    for (short error : errors) {
      if (error == ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC.code()) {
        throw OperationException.conflict(
            "Group "
                + group.id()
                + " still subscribes to "
                + topic
                + ". Stop the consumers of that topic first.");
      }
      rejectIfActive(group, error, "delete offsets of");
      KafkaErrorTranslator.check(
          error, null, "delete the offsets of group " + group.id() + " in " + topic);
    }
  }

  @Override
  public void delete(ListedGroup group) {
    DeleteGroups.Response.DeletableGroupResult result =
        kafka
            .send(
                group.coordinatorId(),
                KafkaCall.of(
                    new DeleteGroups.Request(List.of(group.id())), DeleteGroups.Response.class))
            .results()
            .get(0);
    rejectIfActive(group, result.errorCode(), "delete");
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), "delete group " + group.id());
  }

  /**
   * Throws a "group is still active" error if the error code shows that a member has joined since
   * the group was found to be empty.
   */
  private static void rejectIfActive(ListedGroup group, short errorCode, String attempt) {
    ErrorCode error = ErrorCode.forCode(errorCode);
    if (error == ErrorCode.NON_EMPTY_GROUP
        || error == ErrorCode.UNKNOWN_MEMBER_ID
        || error == ErrorCode.REBALANCE_IN_PROGRESS) {
      throw group.stillActive(attempt);
    }
  }
}
