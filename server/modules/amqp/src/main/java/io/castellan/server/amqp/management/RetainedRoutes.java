package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.RetainedImport;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.logs.Fragments;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Exports and imports MQTT's retained messages for backups, a page at a time. A message travels in
 * its stored format, which only grows, so an export needs no plug-in.
 */
final class RetainedRoutes {
  private static final String RETAINED = ClientState.RETAINED;
  private static final String SESSIONS = "mqtt-session";

  /** A table that stays empty, so that the fence of an import always holds. */
  private static final String NO_FENCE = "mqtt-import";

  private static final int PAGE_MESSAGES = 2_000;
  private static final int PAGE_BYTES = 1 << 20;

  private final AmqpBroker broker;

  RetainedRoutes(AmqpBroker broker) {
    this.broker = broker;
  }

  void addTo(ManagementRoutes routes) {
    routes.add("GET mqtt/state", ADMIN, this::count);
    // A topic can be too long for a URL.
    routes.add("POST mqtt/retained/{vhost}/get", ADMIN, this::export);
    routes.add("POST mqtt/retained/{vhost}", ADMIN, this::load);
  }

  private ManagementResponse count(ManagementRequest request) {
    return Listing.of(
        request,
        request
            .all(Vhost.class)
            .map(Vhost::name)
            .sorted()
            .map(vhost ->
                JsonMappers.object()
                    .put("vhost", vhost)
                    .put("retained", broker.definitions().table(vhost, RETAINED).size())
                    .put("sessions", broker.definitions().table(vhost, SESSIONS).size())));
  }

  private ManagementResponse export(ManagementRequest request) {
    String after = request.body().text("after", "");
    ObjectNode page = JsonMappers.object();
    ArrayNode messages = page.putArray("messages");
    long bytes = 0;
    for (ClientState state :
        broker.definitions().table(request.vhost(), RETAINED).tailMap(after, false).values()) {
      bytes += state.value().length;
      if (messages.size() == PAGE_MESSAGES || (bytes > PAGE_BYTES && !messages.isEmpty())) {
        page.put("next", after);
        break;
      }
      messages.add(Base64.getEncoder().encodeToString(Fragments.unescape(state.value())));
      after = state.name();
    }
    return ManagementResponse.ok(page);
  }

  /** Each message is a change of its own, so that one which finds no room fails alone. */
  private ManagementResponse load(ManagementRequest request) {
    String vhost = request.vhost();
    JsonNode messages = request.body().require("messages").get("messages");
    List<ClientState> live = parse(vhost, messages);
    var fence = ClientState.key(vhost, NO_FENCE, "");
    List<CompletableFuture<Boolean>> results =
        live.stream()
            .filter(state -> broker.definitions().get(state.key()) == null)
            .map(state ->
                broker
                    .catalog()
                    .submit(new Change.Fenced(fence, 0, List.of(), List.of(state), true, false)))
            .toList();
    ObjectNode result = JsonMappers.object();
    int stored = 0;
    int refused = 0;
    for (CompletableFuture<Boolean> each : results) {
      try {
        stored += BlockingWait.result(each) ? 1 : 0;
      } catch (AmqpException e) {
        if (e.code() != ReplyCode.RESOURCE_ERROR) {
          throw e;
        }
        refused++;
        result.put("reason", e.detail());
      }
    }
    return ManagementResponse.ok(
        result
            .put("stored", stored)
            .put("kept", live.size() - stored - refused)
            .put("expired", messages.size() - live.size())
            .put("refused", refused));
  }

  /** Returns the messages that have not expired. */
  private List<ClientState> parse(String vhost, JsonNode messages) {
    RetainedImport format = broker.retainedImport();
    if (format == null) {
      throw ApiException.badRequest(
          "This node retains no messages. Enable the plug-in rabbitmq_mqtt, and check mqtt.retained_message_store");
    } else if (!messages.isArray()) {
      throw ApiException.badRequest("messages should be a list");
    }
    List<ClientState> live = new ArrayList<>();
    try {
      for (JsonNode message : messages) {
        ClientState state = format.toState(vhost, Base64.getDecoder().decode(message.asText()));
        if (state != null) {
          live.add(state);
        }
      }
    } catch (IllegalArgumentException e) {
      throw ApiException.badRequest(String.valueOf(e.getMessage()));
    }
    return live;
  }
}
