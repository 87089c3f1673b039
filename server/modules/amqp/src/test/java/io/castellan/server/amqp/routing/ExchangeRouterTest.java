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
import io.castellan.server.amqp.message.Origin;
import io.castellan.testing.Seeds;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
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
  void keyMayHaveMoreWordsThanTheStackHasFrames() {
    exchange("t", "topic");
    String key = ".".repeat(60_000);
    Binding binding = bind("t", "q", key);
    assertEquals(List.of("q"), route("t", key));
    remove(binding);
    assertEquals(List.of(), route("t", key));
  }

  private void remove(Definition definition) {
    router.onChange(definitions.remove(definition.key()), null);
  }

  private static Binding shared(String queue, String key, int group) {
    FieldTable arguments =
        group == 0
            ? FieldTable.EMPTY
            : FieldTable.EMPTY.with(Binding.SHARE_GROUP, FieldValue.of("g" + group));
    return new Binding("/", "t", queue, true, key, arguments);
  }

  /** Invariant: plain bindings give a queue one copy, and each group divides its own evenly. */
  @Test
  void randomBindingsRouteAsTheModelSays() {
    exchange("t", "topic");
    IntStream.range(0, 3).forEach(i -> remove(bind("t", "q" + i, "")));
    Random random = new Random(0);
    List<Binding> bound = new ArrayList<>();
    for (int step = 0; step < 100 * Seeds.count(10); step++) {
      Binding changed =
          bound.size() > 30
              ? bound.get(random.nextInt(30))
              : shared("q" + random.nextInt(3), randomKey(random), random.nextInt(3));
      if (bound.remove(changed)) {
        remove(changed);
      } else {
        bound.add(changed);
        add(changed);
        router.onChange(null, changed); // As when its exchange arrives in the same update.
      }
      String key = randomKey(random);
      Map<String, Set<String>> groups = new HashMap<>();
      for (Binding binding : bound) {
        String regex =
            path(binding.routingKey()).replace("/*", "/[^/]+").replace("/#", "(/[^/]+)*");
        if (path(key).matches(regex)) {
          String group =
              binding.arguments().isEmpty()
                  ? binding.destination()
                  : binding.arguments() + binding.routingKey();
          groups.computeIfAbsent(group, first -> new HashSet<>()).add(binding.destination());
        }
      }
      List<String> expected = new ArrayList<>();
      groups
          .values()
          .forEach(group -> Collections.nCopies(6 / group.size(), group).forEach(expected::addAll));
      expected.sort(null);
      assertEquals(
          expected,
          Stream.generate(() -> route("t", key)).limit(6).flatMap(List::stream).sorted().toList(),
          "step " + step);
    }
  }

  private static String randomKey(Random random) {
    return String.join(
        ".",
        random.ints(random.nextInt(5), 0, 4).mapToObj(List.of("a", "b", "*", "#")::get).toList());
  }

  private static String path(String key) {
    return key.isEmpty() ? "" : "/" + key.replace('.', '/');
  }

  @Test
  void publishIdChoosesTheSameMemberOnEveryNodeAndAfterOthersHaveLeft() {
    exchange("t", "topic");
    for (String queue : List.of("c", "a", "b")) {
      remove(bind("t", queue, ""));
      add(shared(queue, "#", 1));
    }
    ExchangeRouter other = new ExchangeRouter(definitions);
    other.onChange(null, definitions.exchange("/", "t"));
    List<String> chosen = IntStream.rangeClosed(1, 900).mapToObj(id -> choose(router, id)).toList();
    assertEquals(300, Collections.frequency(chosen, "a"), 50);
    definitions.remove(Queue.key("/", "b"));
    for (int id = 900; id > 0; id--) {
      assertTrue(List.of("b", choose(other, id)).contains(chosen.get(id - 1)));
    }
    assertEquals(List.of("a", "c", "a"), Stream.generate(() -> choose(other, 0)).limit(3).toList());
  }

  private static String choose(ExchangeRouter node, long id) {
    byte[] none = {};
    Message message =
        new Message(
            "t", "k", List.of(), none, none, true, 0, 0, false, false, new Origin("k", none, id));
    return node.route(requireNonNull(node.table("/", "t")), message).get(0).name();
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
