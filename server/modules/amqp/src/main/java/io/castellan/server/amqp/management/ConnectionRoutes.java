package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ANYONE;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;
import static io.castellan.server.amqp.management.ManagementRoutes.Guard.VIEWER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.frontend.ConnectionInfo.ChannelInfo;
import io.castellan.server.amqp.frontend.ConnectionInfo.ConsumerInfo;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connections, channels and consumers. Without the tag monitoring, users see only their own. */
record ConnectionRoutes(AmqpBroker broker, ClusterQuery survey, StatHistory history) {
  private static final Logger log = LoggerFactory.getLogger(ConnectionRoutes.class);

  private record Channel(ConnectionInfo connection, ChannelInfo info) {
    String name() {
      return info.isListed() ? connection.name() + " (" + info.number() + ")" : "";
    }

    Stream<Subscriber> consumers() {
      return info.consumers().stream().map(consumer -> new Subscriber(this, consumer));
    }
  }

  record Subscriber(Channel channel, ConsumerInfo info) {
    /** Renders the consumer, given the ids of the single active consumers. */
    ObjectNode render(AmqpBroker broker, Set<Long> active) {
      ConnectionInfo connection = channel.connection;
      Queue queue = broker.definitions().queue(connection.vhost(), info.queue());
      QueueSettings settings =
          queue == null ? QueueSettings.DEFAULT : QueueSettings.of(broker.definitions(), queue);
      long timeoutMs = settings.consumerTimeoutMs();
      String status =
          !settings.singleActiveConsumer()
              ? "up"
              : active.contains(info.id()) ? "single_active" : "waiting";
      ObjectNode details =
          ManagementJson.add(
              summary(connection),
              "name",
              channel.name(),
              "connection_name",
              connection.name(),
              "number",
              channel.info.number(),
              "node",
              connection.node(),
              "user",
              connection.user());
      ObjectNode json =
          ManagementJson.object(
              "consumer_tag",
              info.tag(),
              "queue",
              ManagementJson.object("name", info.queue(), "vhost", connection.vhost()),
              "channel_details",
              details);
      ManagementJson.add(
          json,
          "ack_required",
          info.ackRequired(),
          "exclusive",
          info.exclusive(),
          "prefetch_count",
          info.prefetch(),
          "arguments",
          info.arguments());
      return ManagementJson.add(
          json,
          "active",
          !status.equals("waiting"),
          "activity_status",
          status,
          "consumer_timeout",
          timeoutMs == QueueSettings.NONE ? broker.config().consumerTimeoutMs() : timeoutMs);
    }
  }

  void addTo(ManagementRoutes routes) {
    routes.add("GET connections vhosts/{vhost}/connections", VIEWER, this::list);
    routes.add(
        "GET connections/{name}",
        ANYONE,
        request ->
            Listing.one(
                request, connections(request, true).apply(find(request, request.path("name")))));
    routes.add("DELETE connections/{name}", ANYONE, this::close);
    routes.add("GET connections/username/{user}", ANYONE, this::listOfUser);
    routes.add(
        "DELETE connections/username/{user}",
        ANYONE,
        request -> close(request, new NodeReporter.Filter("", request.path("user"), "")));
    routes.add(
        "GET connections/{name}/channels",
        ANYONE,
        request -> listChannels(request, List.of(find(request, request.path("name")))));
    routes.add(
        "GET channels vhosts/{vhost}/channels",
        VIEWER,
        request -> listChannels(request, visible(request)));
    routes.add("GET channels/{name}", ANYONE, this::getChannel);
    routes.add("GET consumers consumers/{vhost}", MEMBER, this::listConsumers);
  }

  private List<ConnectionInfo> ask(ManagementRequest request, String user) {
    return BlockingWait.result(
        survey.connections(
            new NodeReporter.Filter(request.has("vhost") ? request.vhost() : "", user, "")));
  }

  private List<ConnectionInfo> visible(ManagementRequest request) {
    return ask(request, request.caller().isMonitor() ? "" : request.caller().name());
  }

  private ManagementResponse list(ManagementRequest request) {
    List<String> labels =
        request.isSet("match_client") ? List.of("client_id", "connection_name") : List.of();
    return Listing.byName(
        request,
        visible(request),
        c ->
            Stream.concat(
                Stream.of(c.name()),
                labels.stream()
                    .map(label -> ManagementJson.of(c.clientProperties().get(label)).asText(""))),
        connections(request, false));
  }

  private ConnectionInfo find(ManagementRequest request, String name) {
    ConnectionInfo connection =
        BlockingWait.result(survey.connections(new NodeReporter.Filter("", "", name))).stream()
            .filter(found -> found.name().equals(name))
            .findAny()
            .orElseThrow(ApiException::notFound);
    check(request.caller().mayWatch(connection.user()));
    return connection;
  }

  private static void check(boolean allowed) {
    if (!allowed) {
      throw ApiException.notAuthorised("User not authorised to access object");
    }
  }

  private ManagementResponse listOfUser(ManagementRequest request) {
    check(request.caller().mayWatch(request.path("user")));
    return Listing.of(
        request,
        ask(request, request.path("user")).stream()
            .map(c ->
                ManagementJson.object(
                    "name", c.name(), "vhost", c.vhost(), "user", c.user(), "node", c.node())));
  }

  private ManagementResponse close(ManagementRequest request) {
    ConnectionInfo connection = find(request, request.path("name"));
    return close(request, new NodeReporter.Filter("", connection.user(), connection.name()));
  }

  private ManagementResponse close(ManagementRequest request, NodeReporter.Filter filter) {
    check(request.caller().isAdmin() || request.caller().name().equals(filter.user()));
    String reason =
        Objects.requireNonNullElse(request.header("X-Reason"), "Closed via management plugin");
    int closed =
        BlockingWait.result(survey.ask(NodeReporter.CLOSE, new NodeReporter.Close(filter, reason)))
            .values()
            .stream()
            .mapToInt(Integer::intValue)
            .sum();
    log.info(
        "Closed AMQP connections on request count={} of={} user={}",
        closed,
        filter.user(),
        request.caller().name());
    return ManagementResponse.noContent();
  }

  static ObjectNode summary(ConnectionInfo connection) {
    return ManagementJson.object(
        "name",
        connection.name(),
        "peer_host",
        connection.peerHost(),
        "peer_port",
        connection.peerPort());
  }

  private Function<ConnectionInfo, ObjectNode> connections(
      ManagementRequest request, boolean single) {
    Rates rates = new Rates(history, request, single);
    return c -> {
      ObjectNode json =
          ManagementJson.add(
              summary(c),
              "host",
              c.host(),
              "port",
              c.port(),
              "node",
              c.node(),
              "type",
              "network",
              "protocol",
              c.protocol(),
              "state",
              c.state());
      ManagementJson.add(
          json,
          "vhost",
          c.vhost(),
          "user",
          c.user(),
          "user_who_performed_action",
          c.user(),
          "auth_mechanism",
          c.mechanism(),
          "connected_at",
          c.connectedAtMs());
      ManagementJson.add(
          json,
          "channels",
          c.listedChannels(),
          "channel_max",
          c.channelMax(),
          "frame_max",
          c.frameMax(),
          "timeout",
          c.heartbeatSeconds(),
          "client_properties",
          c.clientProperties());
      ManagementJson.add(
          json,
          "ssl",
          !c.tlsProtocol().isEmpty(),
          "ssl_protocol",
          orNull(c.tlsProtocol().toLowerCase(Locale.ROOT)),
          "ssl_cipher",
          orNull(c.tlsCipher()),
          "peer_cert_subject",
          orNull(c.peerSubject()));
      Optional.ofNullable(c.clientProperties().get("connection_name"))
          .ifPresent(name -> ManagementJson.add(json, "user_provided_name", name));
      for (ChannelInfo whole : c.channels()) {
        if (!whole.isListed()) {
          json.put("prefetch", whole.prefetch())
              .put("messages_unacknowledged", whole.unacked())
              .put("messages_unconfirmed", whole.unconfirmed());
        }
      }
      return rates.add(json, StatGroup.CONNECTION.of(c.vhost(), c.id()), StatGroup.totals(c));
    };
  }

  private static @Nullable String orNull(String text) {
    return text.isEmpty() ? null : text;
  }

  private static Stream<Channel> channels(List<ConnectionInfo> connections) {
    return connections.stream()
        .flatMap(connection ->
            connection.channels().stream()
                .sorted(Comparator.comparingInt(ChannelInfo::number))
                .map(channel -> new Channel(connection, channel)));
  }

  static Stream<Subscriber> consumers(List<ConnectionInfo> connections) {
    return channels(connections).flatMap(Channel::consumers);
  }

  private ManagementResponse listChannels(
      ManagementRequest request, List<ConnectionInfo> connections) {
    Rates rates = new Rates(history, request, false);
    return Listing.of(
        request,
        channels(connections).filter(channel -> channel.info.isListed()).toList(),
        Channel::name,
        channel -> render(channel, rates));
  }

  private ManagementResponse getChannel(ManagementRequest request) {
    String name = request.path("name");
    ConnectionInfo connection = find(request, name.replaceFirst(" \\(\\d+\\)$", ""));
    Channel channel =
        channels(List.of(connection))
            .filter(found -> found.name().equals(name))
            .findAny()
            .orElseThrow(ApiException::notFound);
    Set<Long> active = BlockingWait.result(survey.activeConsumers());
    ObjectNode json = render(channel, new Rates(history, request, true));
    return Listing.one(
        request,
        ManagementJson.add(
            json,
            "consumer_details",
            channel.consumers().map(consumer -> consumer.render(broker, active)).toList(),
            "publishes",
            List.of(),
            "deliveries",
            List.of()));
  }

  private static ObjectNode render(Channel channel, Rates rates) {
    ConnectionInfo c = channel.connection;
    ChannelInfo info = channel.info;
    ObjectNode json =
        ManagementJson.object(
            "name",
            channel.name(),
            "number",
            info.number(),
            "connection_details",
            summary(c),
            "node",
            c.node(),
            "vhost",
            c.vhost(),
            "user",
            c.user(),
            "user_who_performed_action",
            c.user());
    ManagementJson.add(
        json,
        "state",
        c.state().equals("flow") ? "flow" : "running",
        "confirm",
        info.confirms(),
        "transactional",
        info.transactional(),
        "consumer_count",
        info.consumers().size());
    ManagementJson.add(
        json,
        "prefetch_count",
        info.prefetch(),
        "global_prefetch_count",
        info.globalPrefetch(),
        "messages_unacknowledged",
        info.unacked(),
        "messages_unconfirmed",
        info.unconfirmed());
    ManagementJson.add(
        json,
        "messages_uncommitted",
        info.uncommitted(),
        "acks_uncommitted",
        info.uncommittedAcks());
    rates.add(
        json.putObject("message_stats"),
        NodeReporter.channelKey(c.vhost(), c.id(), info),
        StatGroup.totals(info.traffic()));
    return json;
  }

  private ManagementResponse listConsumers(ManagementRequest request) {
    Predicate<String> scope = request.scope();
    Set<Long> active = BlockingWait.result(survey.activeConsumers());
    List<ConnectionInfo> connections =
        ask(request, "").stream().filter(connection -> scope.test(connection.vhost())).toList();
    return Listing.of(
        request,
        consumers(connections).toList(),
        consumer -> consumer.info.tag(),
        consumer -> consumer.render(broker, active));
  }
}
