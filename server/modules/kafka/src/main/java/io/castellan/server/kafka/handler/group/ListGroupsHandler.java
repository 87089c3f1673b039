package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Handles ListGroups: lists the groups that this broker coordinates.
 *
 * <p>Versions 0 to 5. Version 4 adds a state filter (KIP-518), and version 5 a type filter
 * (KIP-848).
 */
public final class ListGroupsHandler
    implements KafkaApiHandler<ListGroups.Request, ListGroups.Response> {
  private final CoordinatorRouter<GroupCoordinatorShard> groups;

  public ListGroupsHandler(CoordinatorRouter<GroupCoordinatorShard> groups) {
    this.groups = groups;
  }

  @Override
  public void handle(
      RequestContext context,
      ListGroups.Request request,
      KafkaRequestResponder<ListGroups.Response> responder) {
    // The group coordinator shards are visited one at a time, so the result list is never accessed
    // concurrently, although each shard runs on its own lane.
    boolean canDescribeCluster =
        context.canDescribe(ResourceType.CLUSTER, ResourceType.CLUSTER_NAME);
    Set<String> states = ignoringCase(request.statesFilter());
    Set<String> types = ignoringCase(request.typesFilter());
    List<ListGroups.Response.ListedGroup> listed = new ArrayList<>();
    groups.forEach(
        (shard, nowMs, out) -> {
          for (Group group : shard.groups()) {
            if (allows(states, group.stateAsString())
                && allows(types, group.kind().text())
                && (canDescribeCluster || context.canDescribe(ResourceType.GROUP, group.id()))) {
              listed.add(
                  new ListGroups.Response.ListedGroup(
                      group.id(),
                      group.protocolType(),
                      group.stateAsString(),
                      group.kind().text()));
            }
          }
        },
        error -> responder.send(new ListGroups.Response(0, error.code(), listed)));
  }

  private static Set<String> ignoringCase(List<String> filter) {
    Set<String> values = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    filter.forEach(value -> values.add(value.trim()));
    return values;
  }

  private static boolean allows(Set<String> filter, String value) {
    return filter.isEmpty() || filter.contains(value);
  }
}
