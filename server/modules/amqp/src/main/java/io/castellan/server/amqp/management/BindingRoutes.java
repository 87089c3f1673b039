package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.MEMBER;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.ExclusiveQueues;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Bindings, including the one from the default exchange to each queue. */
record BindingRoutes(AmqpBroker broker) {
  private static final String PAIR = "bindings/{vhost}/e/{source}/{type}/{destination}";
  private static final int HASH_BYTES = 6;

  void addTo(ManagementRoutes routes) {
    routes.add(
        "GET bindings bindings/{vhost}",
        MEMBER,
        request -> list(request, Stream.concat(implicit(request), request.all(Binding.class))));
    routes.add(
        "GET queues/{vhost}/{name}/bindings",
        MEMBER,
        request -> list(request, to(Queue.key(request.vhost(), request.path("name")))));
    routes.add(
        "GET exchanges/{vhost}/{name}/bindings/destination",
        MEMBER,
        request -> list(request, to(exchange(request))));
    routes.add("GET exchanges/{vhost}/{name}/bindings/source", MEMBER, this::listFrom);
    routes.add("GET " + PAIR, MEMBER, request -> list(request, between(request)));
    routes.add("POST " + PAIR, MEMBER, this::create);
    routes.add(
        "GET " + PAIR + "/{key}", MEMBER, request -> Listing.one(request, render(find(request))));
    routes.add("DELETE " + PAIR + "/{key}", MEMBER, this::delete);
  }

  private static ManagementResponse list(ManagementRequest request, Stream<Binding> bindings) {
    return Listing.of(
        request, Listing.sorted(bindings), Binding::destination, BindingRoutes::render);
  }

  private static ObjectNode render(Binding binding) {
    return DefinitionViews.binding(binding).put("properties_key", propertiesKey(binding));
  }

  private static Definition.Key exchange(ManagementRequest request) {
    return Exchange.key(request.vhost(), ExchangeRoutes.name(request.path("name")));
  }

  private ManagementResponse listFrom(ManagementRequest request) {
    return list(
        request,
        ExchangeRoutes.name(request.path("name")).isEmpty()
            ? implicit(request)
            : broker.definitions().bindingsFrom(exchange(request)).stream());
  }

  private static Stream<Binding> implicit(ManagementRequest request) {
    return request.all(Queue.class).flatMap(BindingRoutes::implicit);
  }

  private static Stream<Binding> implicit(@Nullable Definition destination) {
    return destination instanceof Queue queue && queue.type() != QueueType.DELAY
        ? Stream.of(
            new Binding(queue.vhost(), "", queue.name(), true, queue.name(), FieldTable.EMPTY))
        : Stream.empty();
  }

  private Stream<Binding> to(Definition.Key destination) {
    return Stream.concat(
        implicit(broker.definitions().get(destination)),
        broker.definitions().bindingsTo(destination).stream());
  }

  /** Returns a binding between the path's source and destination. */
  private static Binding parse(ManagementRequest request, JsonFields fields) {
    boolean toQueue = request.path("type").equals("q");
    if (!toQueue && !request.path("type").equals("e")) {
      throw ApiException.notFound();
    }
    return DefinitionParser.binding(
        fields
            .with("vhost", request.vhost())
            .with("source", ExchangeRoutes.name(request.path("source")))
            .with(
                "destination",
                toQueue
                    ? request.path("destination")
                    : ExchangeRoutes.name(request.path("destination")))
            .with("destination_type", toQueue ? "queue" : "exchange"));
  }

  private Stream<Binding> between(ManagementRequest request) {
    Binding ends = parse(request, JsonFields.EMPTY);
    return to(ends.destinationKey()).filter(binding -> binding.source().equals(ends.source()));
  }

  private Binding find(ManagementRequest request) {
    String key = request.path("key");
    // Clients differ in whether they encode the key a second time.
    return between(request)
        .filter(binding -> propertiesKey(binding).equals(key))
        .findAny()
        .or(() ->
            between(request)
                .filter(binding -> URLDecoder.decode(propertiesKey(binding), UTF_8).equals(key))
                .findAny())
        .orElseThrow(ApiException::notFound);
  }

  private ManagementResponse create(ManagementRequest request) {
    Binding binding = parse(request, request.body());
    bind(request, binding, true);
    String location =
        encode(binding.destination()).replace("+", "%20")
            + "/"
            + URLEncoder.encode(propertiesKey(binding), UTF_8).replace("%7E", "~");
    return new ManagementResponse(201, Map.of("Location", location), new StreamedJson());
  }

  private ManagementResponse delete(ManagementRequest request) {
    bind(request, find(request), false);
    return ManagementResponse.noContent();
  }

  private void bind(ManagementRequest request, Binding binding, boolean add) {
    VhostAccess access = request.access();
    ExclusiveQueues connection = request.caller().connection(broker);
    BlockingWait.result(
        broker.call(worker -> worker.topology().bind(access, binding, add, connection)));
  }

  /**
   * Identifies a binding among those between two ends: its routing key, and a hash of its
   * arguments.
   */
  private static String propertiesKey(Binding binding) {
    if (binding.arguments().isEmpty()) {
      return binding.routingKey().isEmpty() ? "~" : encode(binding.routingKey());
    }
    UUID hash = UUID.nameUUIDFromBytes(String.join("\0", binding.key().names()).getBytes(UTF_8));
    byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(hash.getMostSignificantBits()).array();
    return encode(binding.routingKey())
        + "~"
        + Base64.getUrlEncoder().encodeToString(Arrays.copyOf(bytes, HASH_BYTES));
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("*", "%2A");
  }
}
