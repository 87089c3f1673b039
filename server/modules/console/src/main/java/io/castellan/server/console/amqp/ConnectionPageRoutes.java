package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The routes for connections and channels. Without the tag monitoring, users see only their own.
 */
public final class ConnectionPageRoutes {
  private static final String CONNECTIONS = "/amqp/connections";

  private ConnectionPageRoutes() {}

  /** A client's connection. */
  public record Connection(
      String name,
      @OpenApiDescription("The name that the client gave it; may be empty") String label,
      @OpenApiDescription("With its version, such as MQTT 5-0") String protocol,
      @OpenApiDescription("An MQTT client's id; otherwise empty") String clientId,
      String vhost,
      String user,
      String node,
      String state,
      @OpenApiDescription("The client library and its version") String client,
      boolean tls,
      @Nullable Long channels,
      @Nullable Long heartbeatSeconds,
      @Nullable Long connectedAtMs) {

    private static Connection of(ApiValue connection) {
      ApiValue client = connection.get("client_properties");
      return new Connection(
          connection.text("name"),
          client.text("connection_name"),
          connection.text("protocol"),
          client.text("client_id"),
          connection.text("vhost"),
          connection.text("user"),
          connection.text("node"),
          connection.text("state"),
          (client.text("product") + " " + client.text("version")).strip(),
          connection.isTrue("ssl"),
          connection.number("channels"),
          connection.number("timeout"),
          connection.number("connected_at"));
    }
  }

  /** A channel of a connection. Rates are messages per second. */
  public record Channel(
      String connection,
      @Nullable Long number,
      String vhost,
      String user,
      @OpenApiDescription("Confirms, Transactions, or empty") String mode,
      @Nullable Long consumers,
      @Nullable Long prefetch,
      @Nullable Long unacknowledged,
      double publishRate,
      double deliverRate) {

    private static Channel of(ApiValue channel) {
      return new Channel(
          channel.get("connection_details").text("name"),
          channel.number("number"),
          channel.text("vhost"),
          channel.text("user"),
          channel.isTrue("confirm")
              ? "Confirms"
              : channel.isTrue("transactional") ? "Transactions" : "",
          channel.number("consumer_count"),
          channel.number("prefetch_count"),
          channel.number("messages_unacknowledged"),
          channel.rate("publish"),
          channel.rate("deliver_get"));
    }
  }

  /** One page of connections. */
  public record Connections(ListPage<Connection> connections, List<String> vhosts) {}

  /** One page of channels. */
  public record Channels(ListPage<Channel> channels, List<String> vhosts) {}

  /** A connection, and the page of its channels. */
  public record Query(String name, @Nullable Integer page) {}

  /** A connection with its channels. */
  public record Details(Connection connection, ListPage<Channel> channels) {}

  /** A connection to close. */
  public record Name(String name) {}

  /** Returns the URL of a connection's page. */
  public static String url(String connection) {
    return UrlBuilder.withParameter(CONNECTIONS + "/details", "name", connection);
  }

  static void addTo(RouteTable routes, Function<UserSession, ManagementClient> api) {
    routes
        .query(
            CONNECTIONS,
            "List connections",
            ListQuery.class,
            Connections.class,
            (session, query) -> connections(api.apply(session), query))
        .page("amqp/connections.jte");
    routes
        .query(
            CONNECTIONS + "/channels",
            "List channels",
            ListQuery.class,
            Channels.class,
            (session, query) -> channels(api.apply(session), query))
        .page("amqp/channels.jte");
    routes
        .query(
            CONNECTIONS + "/details",
            "Describe a connection",
            Query.class,
            Details.class,
            (session, query) -> describe(api.apply(session), query))
        .page("amqp/connection.jte");
    routes
        .action(
            "DELETE",
            CONNECTIONS,
            "Close a connection",
            Name.class,
            (session, input) -> close(api.apply(session), input.name()))
        .describedAs(input -> "Close connection " + input.name())
        .confirm(input ->
            "Its unacknowledged messages are requeued, and its exclusive queues are deleted.")
        .thenShow(input -> CONNECTIONS);
  }

  private static Connections connections(ManagementClient api, ListQuery query) {
    return new Connections(
        query.fetch(api, target("connections", query) + "&match_client=true", Connection::of),
        ListQuery.vhosts(api));
  }

  private static Channels channels(ManagementClient api, ListQuery query) {
    return new Channels(
        query.fetch(api, target("channels", query), Channel::of), ListQuery.vhosts(api));
  }

  private static String target(String list, ListQuery query) {
    return (query.vhost() == null ? path(list) : path("vhosts", query.vhost(), list))
        + "?sort=name";
  }

  private static Details describe(ManagementClient api, Query query) {
    String path = path("connections", query.name());
    return new Details(
        Connection.of(api.get(path)),
        ListPage.of(api.get(path + "/channels").map(Channel::of), query.page(), null));
  }

  private static String close(ManagementClient api, String name) {
    api.delete(path("connections", name));
    return "Closed connection " + name + ".";
  }
}
