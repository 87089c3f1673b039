package io.castellan.server.amqp.message;

import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Why a message has left its queue without an acknowledgement, and the headers that record it. */
public enum DeathReason {
  REJECTED,
  EXPIRED,
  MAXLEN,
  DELIVERY_LIMIT;

  private static final String HEADER = "x-death";

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the dead letter for a message.
   *
   * @param routingKey replaces all of the message's keys, unless it is null
   */
  public Message deadLetter(
      Message message, String queue, String exchange, @Nullable String routingKey, long nowMs) {
    BasicProperties properties = message.parseProperties();
    FieldTable headers = message.hasDied() ? message.headers() : message.headers().without(HEADER);
    List<FieldValue> deaths = new ArrayList<>(deaths(headers).map(FieldValue::of).toList());
    FieldTable death =
        deaths(headers)
            .filter(earlier -> has(earlier, "queue", queue) && has(earlier, "reason", label()))
            .findFirst()
            .orElseGet(() -> first(message, queue, nowMs));
    deaths.remove(FieldValue.of(death));
    FieldValue count = death.get("count");
    long before = count == null ? 0 : Objects.requireNonNullElse(count.asLong(), 0L);
    deaths.add(0, FieldValue.of(death.with("count", FieldValue.of(before + 1)).sorted()));

    headers = headers.with(HEADER, FieldValue.of(deaths));
    if (!message.hasDied() || headers.get("x-first-death-reason") == null) {
      headers = summarize(headers, "x-first-death-", queue, message);
    }
    headers = summarize(headers, "x-last-death-", queue, message);
    String key = routingKey == null ? message.routingKey() : routingKey;
    return new Message(
        exchange,
        key,
        routingKey == null ? message.otherKeys() : List.of(),
        properties.withExpiration(null).withHeaders(headers.sorted()).toBytes(),
        message.body(),
        message.persistent(),
        message.priority(),
        Message.NO_TTL,
        true,
        false,
        message.originFor(key));
  }

  private FieldTable first(Message message, String queue, long nowMs) {
    // The header outlives the keys, which an earlier dead-letter routing key may have replaced.
    Stream<String> copies =
        message.otherKeys().isEmpty() ? Stream.empty() : Message.keys(message.headers(), "CC");
    Stream<String> keys = Stream.concat(Stream.of(message.routingKey()), copies);
    FieldTable death =
        FieldTable.of(
            Map.of(
                "queue", FieldValue.of(queue),
                "reason", FieldValue.of(label()),
                "time", FieldValue.timestamp(nowMs / 1000),
                "exchange", FieldValue.of(message.exchange()),
                "routing-keys", FieldValue.of(keys.map(FieldValue::of).toList())));
    String expiration = message.parseProperties().expiration();
    return expiration == null
        ? death
        : death.with("original-expiration", FieldValue.of(expiration));
  }

  private FieldTable summarize(FieldTable headers, String prefix, String queue, Message message) {
    return headers
        .with(prefix + "queue", FieldValue.of(queue))
        .with(prefix + "reason", FieldValue.of(label()))
        .with(prefix + "exchange", FieldValue.of(message.exchange()));
  }

  /** Returns the queues that a dead letter has died in since it was last rejected: its cycle. */
  public static Set<String> cycle(Message deadLetter) {
    return deaths(deadLetter.headers())
        .takeWhile(death -> !has(death, "reason", REJECTED.label()))
        .flatMap(death -> Stream.ofNullable(death.get("queue")))
        .flatMap(queue -> Stream.ofNullable(queue.asString()))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the tables of {@code x-death}, latest first. A publisher may have put anything there.
   */
  public static Stream<FieldTable> deaths(FieldTable headers) {
    return Stream.ofNullable(headers.get(HEADER))
        .flatMap(header -> Stream.ofNullable(header.asList()))
        .flatMap(List::stream)
        .flatMap(death -> Stream.ofNullable(death.asTable()));
  }

  private static boolean has(FieldTable death, String field, String value) {
    return FieldValue.of(value).equals(death.get(field));
  }
}
