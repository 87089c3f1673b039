package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.server.kafkaclient.admin.GroupCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds out which topics and groups a user may describe. The console checks this before it shows
 * data that was not fetched with the user's own Kafka credentials.
 *
 * <p>A broker authorizes a request before it looks up the resource. The check therefore works on
 * any broker, even for a resource that does not exist.
 */
public final class DescribePermissionChecker {
  /** The errors that a broker returns only after it has authorized the request. */
  private static final Set<ErrorCode> AUTHORIZED =
      Set.of(
          ErrorCode.NONE,
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          ErrorCode.LEADER_NOT_AVAILABLE,
          ErrorCode.GROUP_ID_NOT_FOUND,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

  private DescribePermissionChecker() {}

  /** Returns those of the groups on which the user has Describe permission. */
  public static Set<String> describableGroups(KafkaClusterClient kafka, Collection<String> groups) {
    if (groups.isEmpty()) {
      return Set.of();
    }
    return kafka
        .sendToAnyBroker(GroupCalls.describeClassic(List.copyOf(Set.copyOf(groups))))
        .stream()
        .filter(group -> AUTHORIZED.contains(ErrorCode.forCode(group.errorCode())))
        .map(DescribeGroups.Response.DescribedGroup::groupId)
        .collect(Collectors.toSet());
  }
}
