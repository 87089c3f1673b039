package io.castellan.server.amqp.management;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.config.AmqpUri;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.amqp.definition.Arguments;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads and checks the value of a dynamic shovel. No refusal quotes a URI. */
final class ShovelParser {
  private final String name;
  private final JsonNode value;
  private final boolean predeclared;
  private final Set<String> known = new HashSet<>();

  /** The latest first, as RabbitMQ lists them. */
  private final Deque<String> problems;

  private ShovelParser(String name, JsonNode value, boolean predeclared, Deque<String> problems) {
    this.name = name;
    this.value = value;
    this.predeclared = predeclared;
    this.problems = problems;
  }

  /**
   * Returns the shovel, or throws 400.
   *
   * @param predeclared the default of {@code src-predeclared} and {@code dest-predeclared}
   */
  static ShovelConfig parse(
      String vhost, String name, @Nullable String owner, JsonNode value, boolean predeclared) {
    if (!value.isObject()) {
      throw ApiException.invalid("the value of a shovel should be an object");
    }
    return new ShovelParser(name, value, predeclared, new ArrayDeque<>()).shovel(vhost, owner);
  }

  private ShovelConfig shovel(String vhost, @Nullable String owner) {
    // RabbitMQ marks the shovels that its own features create with these.
    flag("internal", false);
    known.add("internal_owner");
    double delay = number("reconnect-delay", ShovelConfig.DEFAULT_RECONNECT_SECONDS);
    String ackMode = choice("ack-mode", "on-confirm", "no-ack", "on-publish", "on-confirm");
    boolean localSource = isLocal("src-protocol");
    boolean localDestination = isLocal("dest-protocol");
    ShovelConfig.Source source = source(localSource);
    ShovelConfig.Destination destination = destination(localDestination);
    refuseOthers();
    refuseBoth("dest-exchange", "dest-queue");
    if (ackMode.equals("no-ack") && value.path(newer("src-", "delete-after")).isNumber()) {
      problems.push("Cannot specify 'no-ack' and numerical 'delete-after'");
    }
    refuseBoth("src-exchange", "src-queue");
    if (!value.has("src-exchange") && !value.has("src-queue")) {
      problems.push("Must specify 'src-exchange' or 'src-queue'");
    }
    if (!problems.isEmpty()) {
      throw ApiException.invalid(String.join("\n", problems));
    }
    return new ShovelConfig(
        vhost,
        name,
        owner,
        source,
        destination,
        ShovelConfig.AckMode.valueOf(ackMode.toUpperCase(Locale.ROOT).replace('-', '_')),
        (long) Math.ceil(1000 * Math.max(0, delay)));
  }

  private boolean isLocal(String key) {
    String protocol = choice(key, "amqp091", "amqp091", "amqp10", "local");
    if (protocol.equals("amqp10")) {
      throw ApiException.invalid(key + " amqp10 is not supported: Castellan has no AMQP 1.0");
    }
    return protocol.equals("local");
  }

  private ShovelConfig.Source source(boolean local) {
    List<AmqpUri> uris = uris("src-uri");
    String exchange = name("src-exchange");
    String key = name("src-exchange-key");
    String queue = name("src-queue");
    List<Method> declarations = declaration("src", queue);
    FieldTable labels = label(FieldTable.EMPTY, "src-queue", queue);
    if (exchange != null) {
      key = key == null ? "" : key;
      labels = label(label(labels, "src-exchange", exchange), "src-exchange-key", key);
      declarations =
          List.of(
              new QueueMethod.Declare("", false, false, true, false, false, FieldTable.EMPTY),
              new QueueMethod.Bind("", exchange, key, false, FieldTable.EMPTY));
    }
    FieldTable consumerArguments = table("src-consumer-args");
    double prefetch = ShovelConfig.DEFAULT_PREFETCH;
    if (!local) {
      prefetch = number("src-prefetch-count", number("prefetch-count", prefetch));
    }
    return new ShovelConfig.Source(
        new ShovelConfig.Side(uris, local, declarations, labels),
        queue == null ? "" : queue,
        (int) Math.max(0, Math.min(0xffff, prefetch)),
        consumerArguments,
        limit("src-delete-after", limit("delete-after", ShovelConfig.NEVER)));
  }

  private ShovelConfig.Destination destination(boolean local) {
    List<AmqpUri> uris = uris("dest-uri");
    String exchange = name("dest-exchange");
    String key = name("dest-exchange-key");
    String queue = name("dest-queue");
    FieldTable labels = label(FieldTable.EMPTY, "dest-exchange", exchange);
    labels = label(label(labels, "dest-exchange-key", key), "dest-queue", queue);
    return new ShovelConfig.Destination(
        new ShovelConfig.Side(uris, local, declaration("dest", queue), labels),
        queue == null ? exchange : "",
        queue == null ? key : queue,
        local ? FieldTable.EMPTY : properties(newer("dest-", "publish-properties")),
        flag("dest-add-forward-headers", flag("add-forward-headers", false)),
        flag("dest-add-timestamp-header", flag("add-timestamp-header", false)));
  }

  /** Chooses between a key and its name from before RabbitMQ 3.7. */
  private String newer(String prefix, String key) {
    known.add(key);
    return value.has(prefix + key) ? prefix + key : key;
  }

  private static FieldTable label(FieldTable labels, String key, @Nullable String text) {
    return text == null ? labels : labels.with(key, FieldValue.of(text));
  }

  private List<Method> declaration(String side, @Nullable String queue) {
    FieldTable arguments = table(side + "-queue-args");
    Arguments.problems(arguments)
        .forEach((argument, problem) ->
            problems.push(
                "invalid arg '%s' in %s-queue-args: %s".formatted(argument, side, problem)));
    boolean passive = flag(side + "-predeclared", predeclared);
    return queue == null
        ? List.of()
        : List.of(new QueueMethod.Declare(queue, passive, true, false, false, false, arguments));
  }

  private List<AmqpUri> uris(String key) {
    List<AmqpUri> uris = new ArrayList<>();
    if (!value.has(key)) {
      problems.push("Key \"" + key + "\" not found in " + name);
    } else if (has(key, "list", node -> node.isTextual() || (node.isArray() && !node.isEmpty()))) {
      JsonNode given = value.get(key);
      for (JsonNode uri : given.isArray() ? given : List.of(given)) {
        try {
          uris.add(AmqpUri.parse(uri.asText()));
        } catch (IllegalArgumentException e) {
          problems.push(key + " not a valid URI: " + e.getMessage());
        }
      }
    }
    return uris;
  }

  private FieldTable properties(String key) {
    ShovelParser properties = new ShovelParser(key, object(key), predeclared, problems);
    ShovelConfig.TEXT_PROPERTIES.forEach(properties::name);
    for (String property : ShovelConfig.NUMBER_PROPERTIES) {
      long max = ShovelConfig.maxValue(property);
      if (properties.has(property, "a number", JsonNode::isNumber)) {
        properties.has(
            property, "from 0 to " + max, node -> isCount(node) && node.longValue() <= max);
      }
    }
    properties.refuseOthers();
    return ManagementJson.table(properties.value);
  }

  private long limit(String key, long absent) {
    String expected = "a number greater than or equal to 0, \"never\" or \"queue-length\"";
    if (!has(key, expected, node -> isCount(node) || node.asText().matches("never|queue-length"))) {
      return absent;
    }
    return switch (value.get(key).asText()) {
      case "never" -> ShovelConfig.NEVER;
      case "queue-length" -> ShovelConfig.QUEUE_LENGTH;
      default -> value.get(key).longValue();
    };
  }

  private static boolean isCount(JsonNode node) {
    return ManagementJson.isLong(node) && node.longValue() >= 0;
  }

  private @Nullable String name(String key) {
    if (!has(key, "binary", JsonNode::isTextual)) {
      return null;
    }
    int bytes = ShortString.length(value.get(key).textValue());
    if (bytes > ShortString.MAX_LENGTH) {
      problems.push(key + " should be less than 255 bytes, actually was " + bytes);
    }
    return value.get(key).textValue();
  }

  private String choice(String key, String absent, String... choices) {
    String expected = "one of [<<\"" + String.join("\">>,<<\"", choices) + "\">>]";
    return has(key, "binary", JsonNode::isTextual)
            && has(key, expected, node -> List.of(choices).contains(node.textValue()))
        ? value.get(key).textValue()
        : absent;
  }

  private boolean flag(String key, boolean absent) {
    return has(key, "boolean", JsonNode::isBoolean) ? value.get(key).booleanValue() : absent;
  }

  private double number(String key, double absent) {
    return has(key, "a number", JsonNode::isNumber) ? value.get(key).doubleValue() : absent;
  }

  private FieldTable table(String key) {
    return ManagementJson.table(object(key));
  }

  /** RabbitMQ writes an empty object as an array. */
  private JsonNode object(String key) {
    return has(key, "an object", node -> node.isObject() || (node.isArray() && node.isEmpty()))
        ? value.get(key)
        : JsonFields.EMPTY.json();
  }

  /** Returns whether a key is there and valid, and notes a problem if it is not valid. */
  private boolean has(String key, String expected, Predicate<JsonNode> valid) {
    known.add(key);
    if (value.has(key) && !valid.test(value.get(key))) {
      problems.push(key + " should be " + expected + ", actually was " + quote(value.get(key)));
      return false;
    }
    return value.has(key);
  }

  private void refuseBoth(String first, String second) {
    if (value.has(first) && value.has(second)) {
      problems.push("Cannot specify '" + first + "' and '" + second + "'");
    }
  }

  private void refuseOthers() {
    String others =
        value
            .propertyStream()
            .filter(field -> !known.contains(field.getKey()))
            .map(field -> "{<<\"" + field.getKey() + "\">>," + quote(field.getValue()) + "}")
            .collect(Collectors.joining(","));
    if (!others.isEmpty()) {
      problems.push("Unrecognised terms [" + others + "] in " + name);
    }
  }

  private static String quote(JsonNode node) {
    String text = ManagementJson.erlang(node);
    return text.contains("://") || text.contains("@") ? "..." : text;
  }
}
