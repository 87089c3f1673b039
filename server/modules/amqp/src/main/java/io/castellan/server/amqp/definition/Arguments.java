package io.castellan.server.amqp.definition;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Queue;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks declarations as RabbitMQ does, with its reply texts. */
public final class Arguments {
  /**
   * A consumer argument, which a server property of the same name offers. If it is false, closing
   * the consumer's channel does not count towards the delivery limit of its messages.
   */
  public static final String COUNT_RETURNS = "x-count-returns";

  /** Ten years. */
  public static final long MAX_TTL_MS = 315_360_000_000L;

  private static final long MAX_SEGMENT_BYTES = 3_000_000_000L;

  /**
   * The arguments of each queue type, in the order in which RabbitMQ compares two declarations. An
   * argument that only other types have is refused, and one that no type has is ignored.
   */
  private static final Map<QueueType, List<String>> NAMES =
      Map.of(
          QueueType.CLASSIC,
          names(
              "expires message-ttl dead-letter-exchange dead-letter-routing-key max-length"
                  + " max-length-bytes max-priority overflow queue-mode queue-version"
                  + " single-active-consumer queue-type queue-leader-locator kafka-topic"),
          QueueType.QUORUM,
          names(
              "dead-letter-exchange dead-letter-routing-key dead-letter-strategy expires max-length"
                  + " max-length-bytes max-in-memory-length max-in-memory-bytes overflow"
                  + " single-active-consumer queue-type quorum-initial-group-size delivery-limit"
                  + " message-ttl queue-leader-locator kafka-topic"),
          QueueType.STREAM,
          names(
              "max-length-bytes queue-type max-age stream-max-segment-size-bytes"
                  + " initial-cluster-size queue-leader-locator kafka-topic"));

  /** What a relaxed redeclaration must still repeat. */
  private static final List<String> RELAXED =
      names(
          "dead-letter-exchange dead-letter-routing-key expires max-length max-length-bytes single-active-consumer message-ttl");

  /** Returns what is wrong with a value, as the Erlang term of RabbitMQ's reply, or null. */
  private interface Check {
    @Nullable String problem(FieldValue value);
  }

  private record Rule(String name, Check check) {}

  private static final Check TEXT = string(value -> null);
  private static final Check INTEGER = integer(number -> null);
  private static final Check COUNT = range(0, Long.MAX_VALUE);
  private static final Check POSITIVE = range(1, Long.MAX_VALUE);

  private static final List<Rule> RULES =
      List.of(
          new Rule("x-expires", range(1, MAX_TTL_MS)),
          new Rule("x-message-ttl", range(0, MAX_TTL_MS)),
          // A delivery could not carry a longer one.
          new Rule(
              "x-dead-letter-routing-key",
              string(key -> ShortString.length(key) > 255 ? "routing_key_too_long" : null)),
          new Rule(
              "x-dead-letter-strategy",
              oneOf("invalid_dlx_strategy", "at-most-once", "at-least-once")),
          new Rule("x-max-length", COUNT),
          new Rule("x-max-length-bytes", COUNT),
          new Rule("x-max-in-memory-length", COUNT),
          new Rule("x-max-in-memory-bytes", COUNT),
          new Rule("x-max-priority", COUNT),
          new Rule(
              "x-max-priority", integer(n -> n > 255 ? "{max_value_exceeded," + n + "}" : null)),
          new Rule(
              "x-overflow",
              oneOf("invalid_overflow", "drop-head", "reject-publish", "reject-publish-dlx")),
          new Rule(
              "x-queue-mode",
              string(mode -> mode.matches("default|lazy") ? null : unsupported("mode", mode))),
          new Rule("x-queue-version", COUNT),
          new Rule(
              "x-queue-version", integer(n -> n == 1 || n == 2 ? null : unsupported("version", n))),
          new Rule(
              "x-single-active-consumer", value -> value.type() == 't' ? null : wrongType(value)),
          new Rule("x-quorum-initial-group-size", POSITIVE),
          new Rule("x-delivery-limit", INTEGER),
          new Rule(
              "x-max-age",
              string(age -> age.matches("0*[1-9]\\d{0,8}[YMDhms]") ? null : "invalid_max_age")),
          new Rule("x-stream-max-segment-size-bytes", COUNT),
          new Rule("x-initial-cluster-size", POSITIVE),
          new Rule(
              "x-queue-leader-locator",
              oneOf(
                  "invalid_queue_locator_arg",
                  "client-local",
                  "balanced",
                  "random",
                  "least-leaders")),
          new Rule("x-kafka-topic", TEXT));

  private Arguments() {}

  /** Checks a queue's arguments and properties against its type. */
  public static void check(Queue queue) {
    FieldTable arguments = queue.arguments();
    List<String> names = names(queue.type());
    checkExchangeName(queue, arguments, "x-dead-letter-exchange");
    for (Rule rule : RULES) {
      if (names.contains(rule.name)) {
        checkArgument(queue, arguments, rule.name, rule.check);
      }
    }
    if (names.contains("x-dead-letter-exchange")
        && arguments.get("x-dead-letter-exchange") == null) {
      checkArgument(
          queue, arguments, "x-dead-letter-routing-key", value -> "routing_key_but_no_dlx_defined");
    }
    for (QueueType other : QueueType.values()) {
      for (String name : names(other)) {
        if (arguments.get(name) != null && !names.contains(name)) {
          throw notForType(queue, name);
        }
      }
    }
    String property =
        queue.autoDelete()
            ? "auto-delete"
            : queue.isExclusive() ? "exclusive-owner" : queue.durable() ? null : "non-durable";
    if (property != null && queue.type() != QueueType.CLASSIC) {
      throw failed("invalid property '" + property + "' for " + queue);
    }
    if (queue.type() == QueueType.STREAM) {
      checkStreamSizes(arguments);
    }
  }

  /** Returns what is wrong with each argument, whatever the type of the queue. */
  public static Map<String, String> problems(FieldTable arguments) {
    Map<String, String> problems = new TreeMap<>();
    for (Rule rule : RULES) {
      FieldValue value = arguments.get(rule.name);
      String problem = value == null ? null : rule.check.problem(value);
      if (problem != null) {
        problems.put(rule.name, problem);
      }
    }
    return problems;
  }

  private static void checkStreamSizes(FieldTable arguments) {
    FieldValue segment = arguments.get("x-stream-max-segment-size-bytes");
    FieldValue filter = arguments.get("x-stream-filter-size-bytes");
    if (segment != null && range(0, MAX_SEGMENT_BYTES).problem(segment) != null) {
      throw failed("Exceeded max value for x-stream-max-segment-size-bytes");
    } else if (filter != null && range(16, 255).problem(filter) != null) {
      throw failed("Invalid value for  x-stream-filter-size-bytes");
    }
  }

  /** Returns the type that a value of {@code x-queue-type} names. */
  public static QueueType queueType(String vhost, String queue, FieldValue argument) {
    QueueType type = QueueType.parse(text(argument));
    if (type == null) {
      throw failed(
          "invalid arg 'x-queue-type' for %s: %s"
              .formatted(
                  Definition.describe("queue", vhost, queue),
                  string(name -> unsupported("type", name)).problem(argument)));
    }
    return type;
  }

  public static void checkType(Exchange exchange) {
    if (!Exchange.TYPES.contains(exchange.type())) {
      throw failed("unknown exchange type '" + exchange.type() + "'");
    }
  }

  public static void check(Exchange exchange) {
    checkType(exchange);
    checkExchangeName(exchange, exchange.arguments(), "alternate-exchange");
    String routing = exchange.routingType();
    if (routing.equals(Exchange.DELAYED) || !Exchange.TYPES.contains(routing)) {
      throw failed("Invalid argument, 'x-delayed-type' must be an existing exchange type");
    }
  }

  /** Checks a binding against the type of its source. */
  public static void check(Binding binding, Exchange source) {
    FieldValue match = binding.arguments().get("x-match");
    if (source.routingType().equals("headers") && match != null) {
      String expected = "; expected all, any, all-with-x, or any-with-x";
      if (match.type() != 'S') {
        throw failed(
            "Invalid x-match field type %s (value %s); expected longstr"
                .formatted(match.typeName(), text(match)));
      } else if (!text(match).matches("(all|any)(-with-x)?")) {
        throw failed("Invalid x-match field value <<\"" + text(match) + "\">>" + expected);
      }
    }
    String key = binding.routingKey();
    if (source.routingType().equals(Exchange.HASH) && !key.matches("0*[1-9]\\d{0,8}")) {
      throw failed(
          key.matches("0+|-\\d+")
              ? "The binding key must be greater than 0"
              : "The binding key must be an integer: <<\"" + key + "\">>");
    }
  }

  public static void checkConsumer(Queue queue, FieldTable arguments) {
    List<String> foreign =
        queue.type() == QueueType.STREAM
            ? List.of("x-priority")
            : List.of("x-stream-offset", "x-stream-filter", "x-stream-match-unfiltered");
    for (String name : foreign) {
      if (arguments.get(name) != null) {
        throw notForType(queue, name);
      }
    }
    checkArgument(queue, arguments, "x-priority", INTEGER);
  }

  /** Checks that a declaration repeats the existing queue's. */
  public static void checkEquivalent(Queue current, Queue received) {
    if (!current.isExclusive()) {
      checkSame(current, "durable", received.durable(), current.durable());
    }
    checkSame(current, "auto_delete", received.autoDelete(), current.autoDelete());
    for (String name : names(current.type())) {
      if (name.equals("x-queue-type")) {
        checkSame(current, name, received.type().label(), current.type().label());
      } else {
        checkSameArgument(current, name, received.arguments(), current.arguments());
      }
    }
  }

  /** Checks a declaration of a classic queue against the quorum queue that has replaced it. */
  public static void checkRelaxed(Queue current, Queue received) {
    RELAXED.forEach(
        name -> checkSameArgument(current, name, received.arguments(), current.arguments()));
  }

  public static void checkEquivalent(Exchange current, Exchange received) {
    checkSame(current, "type", received.type(), current.type());
    checkSame(current, "durable", received.durable(), current.durable());
    checkSame(current, "auto_delete", received.autoDelete(), current.autoDelete());
    checkSame(current, "internal", received.internal(), current.internal());
    checkSameArgument(current, "alternate-exchange", received.arguments(), current.arguments());
  }

  private static void checkSame(Definition what, String name, Object received, Object current) {
    if (!received.equals(current)) {
      throw inequivalent(what, name, "'" + received + "'", "'" + current + "'");
    }
  }

  private static void checkSameArgument(
      Definition what, String name, FieldTable receivedTable, FieldTable currentTable) {
    FieldValue received = receivedTable.get(name);
    FieldValue current = currentTable.get(name);
    if (received != null && current != null) {
      if (!received.sameValue(current)) {
        throw inequivalent(what, name, "'" + text(received) + "'", "'" + text(current) + "'");
      }
    } else if (received != null || current != null) {
      throw inequivalent(what, name, typed(received), typed(current));
    }
  }

  private static String typed(@Nullable FieldValue value) {
    return value == null
        ? "none"
        : "the value '" + text(value) + "' of type '" + value.typeName() + "'";
  }

  private static String text(FieldValue value) {
    String text = value.asString();
    return text != null ? text : String.valueOf(value.value());
  }

  private static AmqpException inequivalent(
      Definition what, String name, String received, String current) {
    return failed(
        "inequivalent arg '%s' for %s: received %s but current is %s"
            .formatted(name, what, received, current));
  }

  private static void checkArgument(
      Definition what, FieldTable arguments, String name, Check check) {
    FieldValue value = arguments.get(name);
    String problem = value == null ? null : check.problem(value);
    if (problem != null) {
      throw failed("invalid arg '" + name + "' for " + what + ": " + problem);
    }
  }

  private static void checkExchangeName(Definition what, FieldTable arguments, String name) {
    FieldValue value = arguments.get(name);
    if (value != null && value.type() != 'S') {
      throw failed("invalid type '%s' for arg '%s' in %s".formatted(value.typeName(), name, what));
    }
  }

  private static AmqpException notForType(Queue queue, String name) {
    return failed(
        "invalid arg '%s' for %s of queue type rabbit_%s_queue"
            .formatted(name, queue, queue.type().label()));
  }

  private static List<String> names(QueueType type) {
    return NAMES.getOrDefault(type, List.of());
  }

  private static List<String> names(String words) {
    return Stream.of(words.split(" ")).map(word -> "x-" + word).toList();
  }

  private static Check integer(LongFunction<@Nullable String> check) {
    return value -> {
      Long number = value.asLong();
      return number == null
          ? "\"expected integer, got " + value.typeName() + "\""
          : check.apply(number);
    };
  }

  private static Check range(long min, long max) {
    return integer(number -> {
      String problem =
          number < 0 ? "value_negative" : number == 0 ? "value_zero" : "value_too_large";
      return number >= min && number <= max ? null : "{" + problem + "," + number + "}";
    });
  }

  private static Check string(Function<String, @Nullable String> check) {
    return value -> value.type() == 'S' ? check.apply(text(value)) : wrongType(value);
  }

  private static Check oneOf(String problem, String... allowed) {
    return string(text -> List.of(allowed).contains(text) ? null : problem);
  }

  private static String unsupported(String property, Object value) {
    return "\"unsupported queue " + property + " '" + value + "'\"";
  }

  private static String wrongType(FieldValue value) {
    return "{unacceptable_type," + value.typeName() + "}";
  }

  private static AmqpException failed(String detail) {
    return new AmqpException(ReplyCode.PRECONDITION_FAILED, detail);
  }
}
