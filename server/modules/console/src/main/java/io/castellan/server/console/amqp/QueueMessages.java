package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;
import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.console.messages.RecordFieldDisplayText;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The messages at the head of a queue, or in a stream.
 *
 * <p>This needs Castellan's extensions of the API. RabbitMQ's can only get and requeue, which
 * counts towards a delivery limit and so can drop messages. Nor can it move one safely, because a
 * get is acknowledged before its response is sent.
 */
public record QueueMessages(
    QueueSummary queue,
    @OpenApiDescription("False for RabbitMQ") boolean canPeek,
    List<Message> messages) {

  private static final int DEFAULT_COUNT = 10;
  private static final int MAX_COUNT = 100;
  private static final int MAX_BODY_BYTES = 16 << 10;

  /** The queue, and the number of messages to show. */
  public record Query(
      String vhost,
      String name,
      @OpenApiDescription("10 by default, at most 100") @Nullable Integer count,
      @OpenApiDescription("Where to start in a stream. Its latest messages by default")
          @Nullable Long offset) {}

  /** A request to move dead letters back. */
  public record Move(
      String vhost, String name, @OpenApiDescription("The most messages to move") int count) {}

  /** The latest entry of a dead letter's {@code x-death} header. */
  public record Death(String queue, String reason, @Nullable Long count) {}

  /** A message that is ready for delivery. */
  public record Message(
      @OpenApiDescription("Its place in a stream") @Nullable Long offset,
      String exchange,
      String routingKey,
      Map<String, String> properties,
      Map<String, String> headers,
      @Nullable Death death,
      RecordFieldDisplayText body) {

    private static Message of(ApiValue message, boolean inStream) {
      ApiValue headers = message.get("properties").get("headers");
      Map<String, String> properties = FieldTables.format(message.get("properties"));
      properties.remove("headers");
      Death death =
          headers.get("x-death").stream()
              .findFirst()
              .map(entry ->
                  new Death(entry.text("queue"), entry.text("reason"), entry.number("count")))
              .orElse(null);
      String payload = message.text("payload");
      byte[] body =
          message.text("payload_encoding").equals("base64")
              ? Base64.getMimeDecoder().decode(payload)
              : payload.getBytes(StandardCharsets.UTF_8);
      return new Message(
          inStream ? headers.number("x-stream-offset") : null,
          message.text("exchange"),
          message.text("routing_key"),
          properties,
          FieldTables.format(headers),
          death,
          RecordFieldDisplayText.ofBody(body, message.get("payload_bytes").json().asInt()));
    }
  }

  public boolean hasDeadLetters() {
    return !queue.isStream() && messages.stream().anyMatch(message -> message.death() != null);
  }

  static QueueMessages fetch(ManagementClient api, Query input) {
    int count = input.count() == null ? DEFAULT_COUNT : input.count();
    if (count < 1 || count > MAX_COUNT) {
      throw OperationException.badRequest("count must be from 1 to " + MAX_COUNT + ".");
    } else if (input.offset() != null && input.offset() < 0) {
      throw OperationException.badRequest("offset must not be negative.");
    }
    String path = path("queues", input.vhost(), input.name());
    QueueSummary queue = QueueSummary.of(api.get(path));
    if (!isCastellan(api)) {
      return new QueueMessages(queue, false, List.of());
    }
    long offset = input.offset() == null ? -count : input.offset();
    ApiValue messages =
        api.get(
            path + "/peek?count=" + count + "&truncate=" + MAX_BODY_BYTES + "&offset=" + offset);
    return new QueueMessages(
        queue, true, messages.map(message -> Message.of(message, queue.isStream())));
  }

  static String moveBack(ManagementClient api, Move input) {
    if (input.count() < 1) {
      throw OperationException.badRequest("count must be at least 1.");
    }
    if (!isCastellan(api)) {
      throw OperationException.unsupported(
          "RabbitMQ's management API cannot move messages without the risk of losing them.");
    }
    ApiValue result =
        api.post(
            path("queues", input.vhost(), input.name(), "redrive"), Map.of("count", input.count()));
    long skipped = result.get("skipped").json().asLong();
    return "Moved "
        + count(result.get("moved").json().asLong(), "message")
        + " back."
        + (skipped == 0
            ? ""
            : " Left "
                + count(skipped, "message")
                + " without x-death, or whose queue is gone or refused it.");
  }

  private static boolean isCastellan(ManagementClient api) {
    return !api.get("/overview").text("castellan_version").isEmpty();
  }
}
