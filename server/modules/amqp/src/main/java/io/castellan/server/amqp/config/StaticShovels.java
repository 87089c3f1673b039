package io.castellan.server.amqp.config;

import io.castellan.amqp.protocol.ExchangeMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.ShortString;
import io.castellan.server.amqp.config.ErlangTerm.Kind;
import io.castellan.server.amqp.config.ShovelConfig.AckMode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the parameter {@code shovels} of advanced.config, in today's form and in that of 3.6. */
final class StaticShovels {
  private StaticShovels() {}

  static List<ShovelConfig> read(ErlangTerm shovels, Consumer<String> warnings) {
    List<ShovelConfig> all = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (var entry : shovels.pairs("shovels")) {
      String name = entry.getKey();
      if (!names.add(name)) {
        throw entry.getValue().error("two shovels have the name " + name);
      }
      Fields shovel = new Fields(entry.getValue(), "the shovel " + name);
      boolean legacy = shovel.has("sources") && !shovel.has("source");
      Fields from = shovel.nested(legacy ? "sources" : "source");
      Fields to = shovel.nested(legacy ? "destinations" : "destination");
      if (protocol(from).equals("amqp10") || protocol(to).equals("amqp10")) {
        warnings.accept(
            "%s: the shovel %s is ignored, because AMQP 1.0 is not supported"
                .formatted(entry.getValue().origin(), name));
        continue;
      }
      String ackMode = shovel.choice("ack_mode", "on_confirm", "on_publish", "no_ack");
      all.add(
          new ShovelConfig(
              "",
              name,
              null,
              source(from, legacy ? shovel : from),
              destination(to, legacy ? shovel : to),
              AckMode.valueOf(ackMode.toUpperCase(Locale.ROOT)),
              shovel.millis("reconnect_delay", ShovelConfig.DEFAULT_RECONNECT_SECONDS)));
      for (Fields fields : List.of(shovel, from, to)) {
        if (!fields.unread.isEmpty()) {
          warnings.accept(
              "%s: %s ignores %s, as in RabbitMQ"
                  .formatted(fields.term.origin(), fields.name, fields.unread.keySet()));
        }
      }
    }
    return List.copyOf(all);
  }

  private static String protocol(Fields side) {
    return side.choice("protocol", "amqp091", "local", "amqp10");
  }

  private static ShovelConfig.Source source(Fields side, Fields options) {
    options.require("queue");
    String queue = options.text("queue");
    ErlangTerm limit = options.get("delete_after");
    return new ShovelConfig.Source(
        side(side, FieldTable.EMPTY.with("src-queue", FieldValue.of(queue))),
        queue,
        (int) Math.min(0xffff, options.count("prefetch_count", ShovelConfig.DEFAULT_PREFETCH)),
        options.table("consumer_args"),
        switch (limit == null ? "never" : limit.text()) {
          case "never" -> ShovelConfig.NEVER;
          case "queue-length" -> ShovelConfig.QUEUE_LENGTH;
          default -> options.count("delete_after", 0);
        });
  }

  private static ShovelConfig.Destination destination(Fields side, Fields options) {
    Fields fields = options.optional("publish_fields");
    // A local destination has these beside its URIs.
    Fields route = fields.has("exchange") || !protocol(side).equals("local") ? fields : side;
    String prefix = route.equals(side) ? "dest_" : "";
    String exchange = route.has(prefix + "exchange") ? route.text(prefix + "exchange") : null;
    String key = route.has(prefix + "routing_key") ? route.text(prefix + "routing_key") : null;
    fields.refuseOthers("mandatory", "immediate", "ticket");
    return new ShovelConfig.Destination(
        side(side, FieldTable.EMPTY),
        exchange,
        key,
        properties(options.optional("publish_properties")),
        options.flag("add_forward_headers"),
        options.flag("add_timestamp_header"));
  }

  private static FieldTable properties(Fields given) {
    Map<String, FieldValue> properties = new LinkedHashMap<>();
    given.values.forEach((name, value) -> {
      boolean number = ShovelConfig.NUMBER_PROPERTIES.contains(name);
      if (!number && !ShovelConfig.TEXT_PROPERTIES.contains(name) && !name.equals("headers")) {
        throw value.error(name + " is not a message property");
      } else if (value.kind() == Kind.ATOM && value.text().equals("undefined")) {
        properties.put(name, FieldValue.VOID);
      } else if (name.equals("headers")) {
        properties.put(name, FieldValue.of(given.table(name)));
      } else if (!number) {
        properties.put(name, FieldValue.of(given.text(name)));
      } else if (given.count(name, 0) > ShovelConfig.maxValue(name)) {
        throw value.error(name + " must be at most " + ShovelConfig.maxValue(name));
      } else {
        properties.put(name, FieldValue.of(given.count(name, 0)));
      }
    });
    return FieldTable.of(properties);
  }

  private static ShovelConfig.Side side(Fields side, FieldTable labels) {
    String key = side.has("brokers") ? "brokers" : side.has("broker") ? "broker" : "uris";
    ErlangTerm given = side.require(key);
    List<ErlangTerm> uris = given.kind() == Kind.LIST ? given.items() : List.of(given);
    if (uris.isEmpty()) {
      throw given.error(key + " is empty");
    }
    ErlangTerm declarations = side.get("declarations");
    return new ShovelConfig.Side(
        uris.stream().map(StaticShovels::uri).toList(),
        protocol(side).equals("local"),
        declarations == null
            ? List.of()
            : declarations.list("declarations").stream().map(StaticShovels::declaration).toList(),
        labels);
  }

  private static AmqpUri uri(ErlangTerm term) {
    String text = term.scalar("a shovel's URI");
    try {
      return AmqpUri.parse(text);
    } catch (IllegalArgumentException e) {
      throw term.error("a shovel's URI is not valid: " + e.getMessage());
    }
  }

  private static Method declaration(ErlangTerm term) {
    String method = (term.isPair() ? term.item(0) : term).scalar("a declaration's method");
    Fields f = new Fields(term.isPair() ? term.item(1) : emptyList(term), method);
    Method parsed =
        switch (method) {
          case "queue.declare" ->
              new QueueMethod.Declare(
                  f.text("queue"),
                  f.flag("passive"),
                  f.flag("durable"),
                  f.flag("exclusive"),
                  f.flag("auto_delete"),
                  false,
                  f.table("arguments"));
          case "queue.bind" ->
              new QueueMethod.Bind(
                  f.text("queue"),
                  f.text("exchange"),
                  f.text("routing_key"),
                  false,
                  f.table("arguments"));
          case "queue.unbind" ->
              new QueueMethod.Unbind(
                  f.text("queue"), f.text("exchange"), f.text("routing_key"), f.table("arguments"));
          case "queue.purge" -> new QueueMethod.Purge(f.text("queue"), false);
          case "queue.delete" ->
              new QueueMethod.Delete(
                  f.text("queue"), f.flag("if_unused"), f.flag("if_empty"), false);
          case "exchange.declare" ->
              new ExchangeMethod.Declare(
                  f.text("exchange"),
                  f.has("type") ? f.text("type") : "direct",
                  f.flag("passive"),
                  f.flag("durable"),
                  f.flag("auto_delete"),
                  f.flag("internal"),
                  false,
                  f.table("arguments"));
          case "exchange.bind" ->
              new ExchangeMethod.Bind(
                  f.text("destination"),
                  f.text("source"),
                  f.text("routing_key"),
                  false,
                  f.table("arguments"));
          case "exchange.unbind" ->
              new ExchangeMethod.Unbind(
                  f.text("destination"),
                  f.text("source"),
                  f.text("routing_key"),
                  false,
                  f.table("arguments"));
          case "exchange.delete" ->
              new ExchangeMethod.Delete(f.text("exchange"), f.flag("if_unused"), false);
          default -> throw term.error(method + " is not a method of a queue or an exchange");
        };
    f.refuseOthers("nowait", "ticket");
    return parsed;
  }

  private static ErlangTerm emptyList(ErlangTerm place) {
    return new ErlangTerm(Kind.LIST, "", List.of(), place.origin());
  }

  /** Reads {@code [{Name, Type, Value}]}. */
  private static FieldTable table(ErlangTerm list) {
    Map<String, FieldValue> entries = new LinkedHashMap<>();
    for (ErlangTerm entry : list.list("a table")) {
      if (entry.kind() != Kind.TUPLE || entry.items().size() != 3) {
        throw entry.error("an argument must be like {<<\"x-message-ttl\">>, long, 60000}");
      }
      entries.put(shortString(entry.item(0), "a key"), value(entry.item(1), entry.item(2)));
    }
    return FieldTable.of(entries);
  }

  private static FieldValue value(ErlangTerm type, ErlangTerm value) {
    try {
      return switch (type.scalar("a type")) {
        case "longstr", "binary" -> FieldValue.of(value.scalar("a string"));
        case "long", "signedint", "short", "byte", "unsignedbyte", "unsignedshort", "unsignedint" ->
            FieldValue.of(Long.parseLong(value.text()));
        case "timestamp" -> FieldValue.timestamp(Long.parseLong(value.text()));
        case "double", "float" -> FieldValue.of(Double.parseDouble(value.text()));
        case "bool" -> FieldValue.of(isTrue(value, "a bool"));
        case "table" -> FieldValue.of(table(value));
        case "array" ->
            FieldValue.of(value.list("an array").stream().map(StaticShovels::element).toList());
        case "void" -> FieldValue.VOID;
        default -> throw type.error(type.text() + " is not a type such as long or longstr");
      };
    } catch (NumberFormatException e) {
      throw value.error("a value of the type " + type.text() + " must be such a number");
    }
  }

  private static FieldValue element(ErlangTerm pair) {
    if (!pair.isPair()) {
      throw pair.error("an array's element must be {Type, Value}");
    }
    return value(pair.item(0), pair.item(1));
  }

  private static boolean isTrue(ErlangTerm value, String name) {
    if (!value.text().matches("true|false")) {
      throw value.error(name + " must be true or false");
    }
    return value.text().equals("true");
  }

  private static String shortString(ErlangTerm value, String name) {
    if (ShortString.length(value.scalar(name)) > ShortString.MAX_LENGTH) {
      throw value.error(name + " is longer than " + ShortString.MAX_LENGTH + " bytes");
    }
    return value.text();
  }

  /** A property list that remembers what nobody has asked for. */
  private static final class Fields {
    final ErlangTerm term;
    final String name;
    final Map<String, ErlangTerm> values;
    final Map<String, ErlangTerm> unread;

    Fields(ErlangTerm term, String name) {
      this.term = term;
      this.name = name;
      values = term.properties(name);
      unread = new LinkedHashMap<>(values);
    }

    boolean has(String key) {
      return values.containsKey(key);
    }

    @Nullable ErlangTerm get(String key) {
      unread.remove(key);
      return values.get(key);
    }

    ErlangTerm require(String key) {
      ErlangTerm value = get(key);
      if (value == null) {
        throw term.error(name + " needs " + key);
      }
      return value;
    }

    Fields nested(String key) {
      return new Fields(require(key), "the " + key + " of " + name);
    }

    Fields optional(String key) {
      return new Fields(has(key) ? require(key) : emptyList(term), key);
    }

    String text(String key) {
      return has(key) ? shortString(require(key), key) : "";
    }

    boolean flag(String key) {
      return has(key) && isTrue(require(key), key);
    }

    FieldTable table(String key) {
      return has(key) ? StaticShovels.table(require(key)) : FieldTable.EMPTY;
    }

    String choice(String key, String... defaultFirst) {
      if (has(key) && !List.of(defaultFirst).contains(require(key).text())) {
        throw require(key).error(key + " must be one of " + List.of(defaultFirst));
      }
      return has(key) ? text(key) : defaultFirst[0];
    }

    long count(String key, long absent) {
      if (has(key) && !require(key).text().matches("\\d{1,18}")) {
        throw require(key).error(key + " must be a whole number that is not negative");
      }
      return has(key) ? Long.parseLong(text(key)) : absent;
    }

    long millis(String key, int absentSeconds) {
      if (has(key) && !require(key).text().matches("\\d{1,9}(\\.\\d+)?")) {
        throw require(key).error(key + " must be a number of seconds");
      }
      return (long) Math.ceil(1000 * (has(key) ? Double.parseDouble(text(key)) : absentSeconds));
    }

    void refuseOthers(String... ignored) {
      unread.keySet().removeAll(List.of(ignored));
      unread.forEach((key, value) -> {
        throw value.error(name + " has no field " + key);
      });
    }
  }
}
