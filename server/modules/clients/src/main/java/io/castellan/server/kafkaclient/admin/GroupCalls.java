package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.DeleteGroups;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.ShareGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The calls that find, describe and delete groups. Those for a group go to its coordinator. */
public final class GroupCalls {
  private static final byte GROUP_KEY = 0;

  private GroupCalls() {}

  /** Asks a broker for the groups that it coordinates. */
  public static KafkaCall<?, AdminResult<List<GroupListing>>> list(int brokerId) {
    return KafkaCall.of(new ListGroups.Request(List.of(), List.of()), ListGroups.Response.class)
        .map(response -> {
          List<GroupListing> groups = new ArrayList<>();
          for (var g : response.groups()) {
            groups.add(
                new GroupListing(
                    g.groupId(), brokerId, g.groupType(), g.protocolType(), g.groupState()));
          }
          return AdminResult.of(groups, response.errorCode(), null);
        });
  }

  /** Asks any broker for a group's coordinator. This creates the offsets topic if it is missing. */
  public static KafkaCall<?, AdminResult<Integer>> coordinator(String group) {
    var request = new FindCoordinator.Request(group, GROUP_KEY, List.of());
    return KafkaCall.of(request, FindCoordinator.Response.class)
        .versions(1, 3)
        .map(response -> AdminResult.of(response.nodeId(), response.errorCode(), null));
  }

  /** Like {@link #coordinator} for several groups, which needs Kafka 3.0 (KIP-699). */
  public static KafkaCall<?, Map<String, AdminResult<Integer>>> coordinators(List<String> groups) {
    return KafkaCall.of(
            new FindCoordinator.Request("", GROUP_KEY, groups), FindCoordinator.Response.class)
        .since(4)
        .map(response -> {
          Map<String, AdminResult<Integer>> found = new HashMap<>();
          response
              .coordinators()
              .forEach(each ->
                  found.put(each.key(), AdminResult.of(each.nodeId(), each.errorCode(), null)));
          return found;
        });
  }

  public static KafkaCall<?, List<DescribeGroups.Response.DescribedGroup>> describeClassic(
      List<String> ids) {
    var request = new DescribeGroups.Request(ids, false);
    return KafkaCall.of(request, DescribeGroups.Response.class)
        .map(DescribeGroups.Response::groups);
  }

  public static KafkaCall<?, List<ConsumerGroupDescribe.Response.DescribedGroup>> describeConsumer(
      List<String> ids) {
    var request = new ConsumerGroupDescribe.Request(ids, false);
    return KafkaCall.of(request, ConsumerGroupDescribe.Response.class)
        .map(ConsumerGroupDescribe.Response::groups);
  }

  public static KafkaCall<?, List<ShareGroupDescribe.Response.DescribedGroup>> describeShare(
      List<String> ids) {
    var request = new ShareGroupDescribe.Request(ids, false);
    return KafkaCall.of(request, ShareGroupDescribe.Response.class)
        .map(ShareGroupDescribe.Response::groups);
  }

  public static KafkaCall<?, List<StreamsGroupDescribe.Response.DescribedGroup>> describeStreams(
      List<String> ids) {
    var request = new StreamsGroupDescribe.Request(ids, false, false);
    return KafkaCall.of(request, StreamsGroupDescribe.Response.class)
        .map(StreamsGroupDescribe.Response::groups);
  }

  public static KafkaCall<?, AdminError> delete(String group) {
    return KafkaCall.of(new DeleteGroups.Request(List.of(group)), DeleteGroups.Response.class)
        .map(response ->
            AdminError.only(
                response.results(), each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }
}
