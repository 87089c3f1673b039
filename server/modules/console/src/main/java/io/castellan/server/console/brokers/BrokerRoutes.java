package io.castellan.server.console.brokers;

import static io.castellan.server.console.brokers.BalanceCalls.translated;

import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.brokers.BrokerConfigKeys;
import io.castellan.server.ops.client.ConfigResource;
import java.util.List;

/** The pages and API endpoints for brokers, leader elections and partition reassignments. */
public final class BrokerRoutes {
  private static final String REASSIGNMENTS = "/brokers/reassignments";
  private static final String DEFAULTS = "/brokers/configs";

  private BrokerRoutes() {}

  /** The parameters of an HTTP request about one broker. */
  public record BrokerId(int id) {}

  /** Registers the HTTP routes of the web console's broker and reassignment pages. */
  public static void addTo(RouteTable routes, BackgroundRun run) {
    routes
        .query("/brokers", "List brokers", NoParameters.class, BrokerList.class, BrokerList::fetch)
        .page("brokers/list.jte");
    routes
        .query(
            "/topics/{topic}/replication-plan",
            "Download a reassignment that adds replicas to a topic",
            ReplicationPlan.Selection.class,
            FileDownloadResponse.class,
            ReplicationPlan::download)
        .withoutApi();
    routes
        .action(
            "POST",
            "/brokers/leader-elections",
            "Elect the preferred leaders",
            NoParameters.class,
            translated(ReassignmentAdminActions::electPreferredLeaders))
        .thenShow(input -> "/brokers");
    // The first matching route wins, so the fixed paths must precede /brokers/{id}.
    addReassignments(routes, new ShownPlans(), run);
    addDefaultConfigs(routes);
    addSingleBroker(routes);
  }

  private static void addReassignments(RouteTable routes, ShownPlans shown, BackgroundRun run) {
    routes
        .query(
            REASSIGNMENTS,
            "List the reassignments in progress and the replication throttle",
            ReassignmentProgress.ProgressPage.class,
            ReassignmentProgress.class,
            translated((session, input) -> ReassignmentProgress.fetch(session, input, run)))
        .page("brokers/reassignments.jte");
    routes
        .query(
            REASSIGNMENTS + "/plan",
            "Propose a reassignment that balances the cluster, drains brokers or changes a topic's replication factor",
            ReassignmentPlan.PlanGoal.class,
            ReassignmentPlan.class,
            translated((session, input) -> ReassignmentPlan.fetch(session, input, shown)))
        .page("brokers/plan.jte");
    routes
        .action(
            "POST",
            REASSIGNMENTS,
            "Execute a proposed reassignment",
            ReassignmentAdminActions.PlanExecution.class,
            translated(
                (session, input) -> ReassignmentAdminActions.execute(session, input, shown, run)))
        .describedAs(input -> {
          String purpose = input.goal().purpose();
          return Character.toUpperCase(purpose.charAt(0)) + purpose.substring(1);
        })
        .confirm(input ->
            input.topic() != null
                ? "New replicas copy their whole partition. Replicas that are removed are deleted from their brokers, so fewer failures can be tolerated."
                : "Each replica that moves is deleted from its old broker once the new one is in"
                    + " sync."
                    + (input.throttleMibPerSecond() == null
                        ? " Without a throttle, the copying can slow down producers and consumers."
                        : ""))
        .thenShow(input -> REASSIGNMENTS);
    routes
        .action(
            "DELETE",
            REASSIGNMENTS,
            "Cancel all reassignments",
            NoParameters.class,
            translated(ReassignmentAdminActions::cancel))
        .confirm(input ->
            "Partitions that are still moving return to their old replicas, and the throttle is"
                + " removed. Completed moves stay.")
        .thenShow(input -> REASSIGNMENTS);
    routes
        .action(
            "PUT",
            REASSIGNMENTS + "/throttle",
            "Throttle the reassignments in progress",
            ReassignmentAdminActions.ThrottleRate.class,
            translated(ReassignmentAdminActions::setThrottle))
        .describedAs(
            input -> "Throttle reassignments to " + input.throttleMibPerSecond() + " MiB/s")
        .thenShow(input -> REASSIGNMENTS);
    routes
        .action(
            "DELETE",
            REASSIGNMENTS + "/throttle",
            "Remove the replication throttle",
            NoParameters.class,
            translated(ReassignmentAdminActions::removeThrottle))
        .confirm(input ->
            "The throttle is removed from all running brokers and all topics, whichever tool"
                + " set it. Replicas then copy at full speed.")
        .thenShow(input -> REASSIGNMENTS);
  }

  private static void addDefaultConfigs(RouteTable routes) {
    ConfigResource defaults = BrokerConfigEditor.DEFAULTS;
    routes
        .query(
            DEFAULTS,
            "Describe the dynamic config of all brokers",
            NoParameters.class,
            BrokerConfigEditor.class,
            (session, input) -> BrokerConfigEditor.fetch(session, defaults))
        .page("brokers/defaults.jte");
    // Also register the route without the {key} path segment. An HTML form cannot put a config key
    // that the user enters into the URL path.
    for (String path : List.of(DEFAULTS, DEFAULTS + "/{key}")) {
      routes
          .action(
              "PUT",
              path,
              "Set a config key of all brokers",
              BrokerConfigEditor.DefaultValue.class,
              (session, input) ->
                  BrokerConfigEditor.set(session, defaults, input.key(), input.value()))
          .describedAs(input -> "Change " + input.key() + " of all brokers")
          .confirm(input -> BrokerConfigKeys.riskOfChanging(input.key()))
          .thenShow(input -> DEFAULTS);
    }
    routes
        .action(
            "DELETE",
            DEFAULTS + "/{key}",
            "Reset a config key of all brokers",
            BrokerConfigEditor.DefaultKey.class,
            (session, input) -> BrokerConfigEditor.reset(session, defaults, input.key()))
        .describedAs(input -> "Reset " + input.key() + " of all brokers")
        .confirm(input -> BrokerConfigKeys.riskOfChanging(input.key()))
        .thenShow(input -> DEFAULTS);
  }

  private static void addSingleBroker(RouteTable routes) {
    routes
        .query(
            "/brokers/{id}",
            "Describe a broker and its log directories",
            BrokerId.class,
            BrokerDetails.class,
            BrokerDetails::fetch)
        .page("brokers/details.jte");
    routes
        .query(
            "/brokers/{id}/clients",
            "Count a broker's connections by client software",
            ConnectionsByClientSoftware.ClientSelection.class,
            ConnectionsByClientSoftware.class,
            ConnectionsByClientSoftware::fetch)
        .page("brokers/clients.jte");
    routes
        .query(
            "/brokers/{id}/configs",
            "Describe a broker's config",
            BrokerId.class,
            BrokerConfigEditor.class,
            (session, input) ->
                BrokerConfigEditor.fetch(session, ConfigResource.broker(input.id())))
        .page("brokers/configs.jte");
    routes
        .action(
            "PUT",
            "/brokers/{id}/configs/{key}",
            "Set a config key of a broker",
            BrokerConfigEditor.BrokerValue.class,
            (session, input) ->
                BrokerConfigEditor.set(
                    session, ConfigResource.broker(input.id()), input.key(), input.value()))
        .describedAs(input -> "Change " + input.key() + " of broker " + input.id())
        .confirm(input -> BrokerConfigKeys.riskOfChanging(input.key()))
        .thenShow(input -> UrlBuilder.path("brokers", input.id(), "configs"));
    routes
        .action(
            "DELETE",
            "/brokers/{id}/configs/{key}",
            "Reset a config key of a broker",
            BrokerConfigEditor.BrokerKey.class,
            (session, input) ->
                BrokerConfigEditor.reset(session, ConfigResource.broker(input.id()), input.key()))
        .describedAs(input -> "Reset " + input.key() + " of broker " + input.id())
        .confirm(input -> BrokerConfigKeys.riskOfChanging(input.key()))
        .thenShow(input -> UrlBuilder.path("brokers", input.id(), "configs"));
  }
}
