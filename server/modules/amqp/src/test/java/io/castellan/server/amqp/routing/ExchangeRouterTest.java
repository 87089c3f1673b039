package io.castellan.server.amqp.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ExchangeRouterTest {
  private final Definitions definitions = new Definitions();
  private final ExchangeRouter router = new ExchangeRouter(definitions);

  private void add(Definition definition) {
    router.onChange(definitions.put(definition), definition);
  }

  private void exchange(String name, String type) {
    add(new Exchange("/", name, type, true, false, false, FieldTable.EMPTY));
  }

  private Binding bind(String exchange, String queue, String key) {
    add(
        new Queue(
            "/",
            queue,
            queue.hashCode(),
            QueueType.CLASSIC,
            true,
            false,
            "",
            FieldTable.EMPTY,
            ShardId.NONE));
    Binding binding = new Binding("/", exchange, queue, true, key, FieldTable.EMPTY);
    add(binding);
    return binding;
  }

  private List<String> route(String exchange, String key) {
    Message message = Message.of(exchange, key, BasicProperties.EMPTY, new byte[0]);
    return router.route(requireNonNull(router.table("/", exchange)), message).stream()
        .map(Queue::name)
        .sorted()
        .toList();
  }

  @Test
  void topicKeysMatchByWords() {
    exchange("t", "topic");
    Stream.of("#", "*", "", "a.*.b", "a.#", "#.b", "a.#.#.b")
        .forEach(key -> bind("t", "<" + key + ">", key));
    assertEquals(List.of("<#>", "<>"), route("t", ""));
    assertEquals(List.of("<#>", "<*>", "<a.#>"), route("t", "a"));
    assertEquals(List.of("<#.b>", "<#>", "<a.#.#.b>", "<a.#>", "<a.*.b>"), route("t", "a..b"));
  }

  @Test
  void keyWithManyWildcardsIsNotExponential() {
    exchange("t", "topic");
    Binding binding = bind("t", "q", "#.a.".repeat(60) + "b");
    assertEquals(List.of(), route("t", "a.".repeat(120) + "c"));
    assertEquals(List.of("q"), route("t", "a.".repeat(120) + "b"));
    router.onChange(definitions.remove(binding.key()), null);
    assertEquals(List.of(), route("t", "a.".repeat(120) + "b"));
  }

  @Test
  void cycleOfExchangesGivesAQueueOneCopy() {
    for (String name : List.of("a", "b")) {
      exchange(name, "fanout");
      bind(name, "q", "");
      add(new Binding("/", name, name.equals("a") ? "b" : "a", false, "", FieldTable.EMPTY));
    }
    assertEquals(List.of("q"), route("a", ""));
  }

  @Test
  void hashHeaderOfAnyTypeSpreads() {
    FieldTable arguments = FieldTable.EMPTY.with("hash-header", FieldValue.of("id"));
    add(new Exchange("/", "h", Exchange.HASH, true, false, false, arguments));
    bind("h", "a", "1");
    bind("h", "b", "1");
    List<IntFunction<FieldValue>> types =
        List.of(
            id -> FieldValue.of("müller" + id),
            id -> FieldValue.bytes(("müller" + id).getBytes(UTF_8)),
            id -> FieldValue.bytes(new byte[] {(byte) (id | 128), (byte) (id / 128 + 128)}),
            id -> new FieldValue('I', id),
            id -> new FieldValue('f', (float) id),
            id -> new FieldValue('D', BigDecimal.valueOf(id, 2)),
            id -> FieldValue.of(id / 4.0),
            FieldValue::timestamp,
            id -> FieldValue.of(List.of(FieldValue.bytes(("id" + id).getBytes(UTF_8)))),
            id -> FieldValue.of(FieldTable.EMPTY.with("n", FieldValue.of(id))));
    for (IntFunction<FieldValue> type : types) {
      List<String> queues = routeByHeader(type);
      assertEquals(200, Collections.frequency(queues, "a"), 50, type.apply(0).toString());
      assertEquals(queues, routeByHeader(type));
    }
    assertEquals(routeByHeader(types.get(0)), routeByHeader(types.get(1)));
    // A change here moves users' keys to other queues. Strings and integers are as in 0.4.
    assertEquals(
        List.of(
            "ababaababaaaabab",
            "ababaababaaaabab",
            "abbabbaababbbaaa",
            "bbaabbaaaabaaaaa",
            "abaabbaaabbaaabb",
            "baaaabbaaabbabab",
            "bbabaababbabbabb",
            "aaabbaaabbbababb",
            "baabbabababaabaa",
            "aabbababbaababbb"),
        types.stream().map(type -> String.join("", routeByHeader(type).subList(0, 16))).toList());
  }

  private List<String> routeByHeader(IntFunction<FieldValue> value) {
    return IntStream.range(0, 400)
        .mapToObj(
            id -> BasicProperties.EMPTY.withHeaders(FieldTable.EMPTY.with("id", value.apply(id))))
        .map(properties -> Message.of("h", "", properties, new byte[0]))
        .map(message -> router.route(requireNonNull(router.table("/", "h")), message).get(0).name())
        .toList();
  }

  @Test
  void hashFollowsTheWeightsAndANewQueueTakesKeysOnlyForItself() {
    exchange("h", Exchange.HASH);
    bind("h", "light", "1");
    bind("h", "heavy", "3");
    List<String> before =
        IntStream.range(0, 2000).mapToObj(key -> route("h", "" + key).get(0)).toList();
    assertEquals(1500, Collections.frequency(before, "heavy"), 100);
    bind("h", "new", "1");
    for (int key = 0; key < before.size(); key++) {
      assertTrue(Set.of("new", before.get(key)).containsAll(route("h", "" + key)));
    }
  }
}
