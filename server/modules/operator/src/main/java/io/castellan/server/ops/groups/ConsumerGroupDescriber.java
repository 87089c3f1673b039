package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.lag.Assignments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the describe request for each Kafka group type, and converts the different responses to
 * one common result type.
 */
final class ConsumerGroupDescriber {
  private ConsumerGroupDescriber() {}

  /**
   * A coordinator's describe response for one group. The description is empty if there was an
   * error.
   */
  record Result(String id, short errorCode, DescribedGroup description) {
    Result {
      // No member can use a protocol that has been turned off, but its groups keep their offsets.
      if (errorCode == ErrorCode.UNSUPPORTED_VERSION.code()) {
        errorCode = ErrorCode.NONE.code();
        description = new DescribedGroup(ListedGroup.EMPTY_STATE, "", List.of());
      }
    }
  }

  /**
   * Returns one request that describes all the given groups. They must have the same type and the
   * same coordinator.
   */
  static KafkaCall<?, List<Result>> of(GroupType type, List<String> ids) {
    return switch (type) {
      case CONSUMER ->
          GroupCalls.describeConsumer(ids)
              .map(groups -> convert(groups, ConsumerGroupDescriber::consumerGroup));
      case SHARE ->
          GroupCalls.describeShare(ids)
              .map(groups -> convert(groups, ConsumerGroupDescriber::shareGroup));
      case STREAMS ->
          GroupCalls.describeStreams(ids)
              .map(groups -> convert(groups, ConsumerGroupDescriber::streamsGroup));
      default ->
          GroupCalls.describeClassic(ids)
              .map(groups -> convert(groups, ConsumerGroupDescriber::classicGroup));
    };
  }

  private static Result classicGroup(DescribeGroups.Response.DescribedGroup group) {
    GroupType type = GroupType.of("classic", group.protocolType());
    List<GroupMember> members =
        convert(
            group.members(),
            member ->
                new GroupMember(
                    member.memberId(),
                    member.groupInstanceId(),
                    member.clientId(),
                    member.clientHost(),
                    type == GroupType.CLASSIC
                        ? Assignments.ofClassic(member.memberAssignment())
                        : Map.of(),
                    type == GroupType.CONNECT
                        ? ConnectAssignmentParser.connectTasks(
                            member.memberMetadata(), member.memberAssignment())
                        : List.of()));
    return new Result(
        group.groupId(),
        group.errorCode(),
        new DescribedGroup(group.groupState(), group.protocolData(), members));
  }

  private static Result consumerGroup(ConsumerGroupDescribe.Response.DescribedGroup group) {
    List<GroupMember> members =
        convert(
            group.members(),
            member ->
                new GroupMember(
                    member.memberId(),
                    member.instanceId(),
                    member.clientId(),
                    member.clientHost(),
                    Assignments.ofConsumer(member),
                    List.of()));
    return new Result(
        group.groupId(),
        group.errorCode(),
        new DescribedGroup(group.groupState(), group.assignorName(), members));
  }

  private static Result shareGroup(ShareGroupDescribe.Response.DescribedGroup group) {
    List<GroupMember> members =
        convert(
            group.members(),
            member ->
                new GroupMember(
                    member.memberId(),
                    null,
                    member.clientId(),
                    member.clientHost(),
                    GroupMember.byTopic(
                        member.assignment().topicPartitions().stream()
                            .flatMap(t -> GroupMember.partitionsOf(t.topicName(), t.partitions()))),
                    List.of()));
    return new Result(
        group.groupId(),
        group.errorCode(),
        new DescribedGroup(group.groupState(), group.assignorName(), members));
  }

  private static Result streamsGroup(StreamsGroupDescribe.Response.DescribedGroup group) {

    return new Result(
        group.groupId(),
        group.errorCode(),
        new DescribedGroup(
            group.groupState(),
            Objects.requireNonNullElse(group.assignorName(), ""),
            convert(group.members(), member -> streamsMember(member, group.topology()))));
  }

  private static GroupMember streamsMember(
      StreamsGroupDescribe.Response.Member member,
      StreamsGroupDescribe.Response.@Nullable Topology topology) {
    StreamsGroupDescribe.Response.Assignment assignment = member.assignment();
    List<String> tasks = new ArrayList<>();
    addTaskIds(tasks, assignment.activeTasks(), "");
    addTaskIds(tasks, assignment.standbyTasks(), " (standby)");
    addTaskIds(tasks, assignment.warmupTasks(), " (warm-up)");
    return new GroupMember(
        member.memberId(),
        member.instanceId(),
        member.clientId(),
        member.clientHost(),
        Assignments.ofStreams(topology, member),
        tasks);
  }

  private static void addTaskIds(
      List<String> target, List<StreamsGroupDescribe.Response.TaskIds> tasks, String suffix) {
    for (StreamsGroupDescribe.Response.TaskIds ids : tasks) {
      ids.partitions().forEach(p -> target.add(ids.subtopologyId() + "_" + p + suffix));
    }
  }

  private static <T, R> List<R> convert(List<T> items, Function<T, R> conversion) {
    return items.stream().map(conversion).toList();
  }
}
