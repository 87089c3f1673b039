package io.castellan.server.console.connect;

import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.time.Duration;
import java.util.Objects;

/** The pages and API endpoints for the connectors of Kafka Connect. */
public final class ConnectRoutes {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final String CONNECTOR = "/connectors/{connector}";
  private static final String REDELIVERY =
      "Records since the last committed offsets may be delivered again.";

  private final ConnectClient connect;

  record Name(String connector) {}

  record Restart(
      String connector,
      @OpenApiDescription("Whether to leave what is running alone") boolean onlyFailed) {}

  record TaskId(String connector, int task) {}

  private ConnectRoutes(ConnectClient connect) {
    this.connect = connect;
  }

  /** Registers the routes of a console that has a Connect URL. */
  public static void addTo(RouteTable routes, ClusterConnectionConfig cluster) {
    var section =
        new ConnectRoutes(
            new ConnectClient(Objects.requireNonNull(cluster.config().connectUrl()), TIMEOUT));
    routes
        .query(
            "/connectors",
            "List connectors",
            ConnectorList.Search.class,
            ConnectorList.class,
            (session, input) -> ConnectorList.fetch(section.reader(session), input))
        .page("connect/list.jte");
    routes
        .query(
            CONNECTOR,
            "Describe a connector, its tasks and their errors",
            Name.class,
            ConnectorDetails.class,
            (session, input) -> ConnectorDetails.fetch(section.reader(session), input.connector()))
        .page("connect/details.jte");
    routes
        .action(
            "POST",
            CONNECTOR + "/pause",
            "Pause a connector",
            Name.class,
            (session, input) ->
                section.change(session, "PUT", input.connector(), "/pause", "pause"))
        .describedAs(input -> "Pause connector " + input.connector())
        .confirm(input -> "It copies no records until it is resumed.")
        .thenShow(input -> ConnectClient.path(input.connector()));
    routes
        .action(
            "POST",
            CONNECTOR + "/resume",
            "Resume a connector",
            Name.class,
            (session, input) ->
                section.change(session, "PUT", input.connector(), "/resume", "resume"))
        .describedAs(input -> "Resume connector " + input.connector())
        .thenShow(input -> ConnectClient.path(input.connector()));
    routes
        .action(
            "POST",
            CONNECTOR + "/restart",
            "Restart a connector and its tasks",
            Restart.class,
            (session, input) ->
                section.change(
                    session,
                    "POST",
                    input.connector(),
                    "/restart?includeTasks=true&onlyFailed=" + input.onlyFailed(),
                    input.onlyFailed() ? "restart what has failed in" : "restart"))
        .describedAs(input ->
            (input.onlyFailed() ? "Restart what has failed in connector " : "Restart connector ")
                + input.connector())
        .confirm(input ->
            input.onlyFailed() ? null : "All its tasks stop and start again. " + REDELIVERY)
        .thenShow(input -> ConnectClient.path(input.connector()));
    routes
        .action(
            "POST",
            CONNECTOR + "/tasks/{task}/restart",
            "Restart one task of a connector",
            TaskId.class,
            (session, input) ->
                section.change(
                    session,
                    "POST",
                    input.connector(),
                    "/tasks/" + input.task() + "/restart",
                    "restart task " + input.task() + " of"))
        .describedAs(input -> "Restart task " + input.task() + " of connector " + input.connector())
        .confirm(input -> REDELIVERY)
        .thenShow(input -> ConnectClient.path(input.connector()));
  }

  private ConnectClient reader(UserSession session) {
    if (!session.clusterPermissions().describe()) {
      throw OperationException.forbidden("Connectors need Describe permission on the cluster.");
    }
    return connect;
  }

  private String change(
      UserSession session, String method, String connector, String operation, String verb) {
    if (!session.clusterPermissions().alter()) {
      throw OperationException.forbidden(
          "Changing a connector needs Alter permission on the cluster.");
    }
    connect.send(method, ConnectClient.path(connector) + operation);
    return "Asked Connect to " + verb + " " + connector + ".";
  }
}
