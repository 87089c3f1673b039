package io.castellan.server.console.groups;

import io.castellan.server.console.web.RouteHandler;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.groups.ConsumeRates;
import io.castellan.server.text.NumberAndTimeFormatter;

/** The pages and API endpoints for consumer groups of every type, their lag and their offsets. */
public final class GroupRoutes {
  private GroupRoutes() {}

  /** Registers the console's HTTP routes for consumer groups. */
  public static void addTo(RouteTable routes, ClusterConnectionConfig cluster, ConsumeRates rates) {
    GroupAdminFactory stores = new GroupAdminFactory(cluster);
    RouteHandler<GroupListPage.Search, GroupListPage> list =
        (session, input) -> GroupListPage.fetch(stores, rates, session, input);
    routes
        .query("/groups", "List groups", GroupListPage.Search.class, GroupListPage.class, list)
        .page("groups/list.jte");
    routes
        .query(
            "/topics/{topic}/groups",
            "List the groups that consume a topic",
            GroupListPage.Search.class,
            GroupListPage.class,
            list)
        .page("groups/topicGroups.jte");
    routes
        .query(
            "/groups/{group}",
            "Describe a group, its members and its lag",
            GroupDetails.Selection.class,
            GroupDetails.class,
            (session, input) -> GroupDetails.fetch(stores, rates, session, input))
        .page("groups/details.jte");
    routes
        .query(
            "/groups/{group}/reset",
            "Preview a reset of a group's offsets",
            OffsetResetRequest.class,
            OffsetResetPreview.class,
            (session, input) -> OffsetResetPreview.fetch(stores, session, input))
        .page("groups/reset.jte");

    routes
        .action(
            "POST",
            "/groups/{group}/offsets",
            "Set the offsets of a group that has no members",
            GroupActions.NewOffsets.class,
            (session, input) -> GroupActions.setOffsets(stores, session, input))
        .describedAs(input ->
            "Reset the offsets of "
                + describe(input.address())
                + " in "
                + NumberAndTimeFormatter.count(input.offsets().size(), "partition"))
        .confirm(input ->
            "The group's consumers will skip records or process them again. The current offsets"
                + " are not kept.")
        .thenShow(input -> input.address().url());
    routes
        .action(
            "DELETE",
            "/groups/{group}/offsets",
            "Delete a group's offsets in a topic that it no longer consumes",
            GroupActions.TopicOffsets.class,
            (session, input) -> GroupActions.deleteOffsets(stores, session, input))
        .describedAs(
            input -> "Delete the offsets of " + describe(input.address()) + " in " + input.topic())
        .confirm(input ->
            "If the group consumes this topic again, it starts where auto.offset.reset says. Its offsets in other topics stay.")
        // A coordinator may remove a group with its last offsets, so its page might be gone.
        .thenShow(input -> "/groups");
    routes
        .action(
            "DELETE",
            "/groups/{group}",
            "Delete a group that has no members",
            GroupUrlParameters.class,
            (session, input) -> GroupActions.delete(stores, session, input))
        .describedAs(input -> "Delete " + describe(input))
        .confirm(input ->
            "Its offsets are deleted. Consumers that use this group id later start where"
                + " auto.offset.reset says.")
        .thenShow(input -> "/groups");
  }

  private static String describe(GroupUrlParameters address) {
    return (address.isInZooKeeper() ? "ZooKeeper group " : "group ") + address.displayName();
  }
}
