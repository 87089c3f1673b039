package io.castellan.server.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.amqp.broker.Topology;
import java.util.HexFormat;
import java.util.List;

/**
 * The header {@code destination}, as an exchange and a routing key.
 *
 * @param key for the default exchange, a queue's name
 */
record StompDestination(Kind kind, String exchange, String key) {
  static final String TEMP_QUEUE = "/temp-queue/";

  private static final String REPLY_QUEUE = "/reply-queue/";
  private static final String AMQ_TOPIC = "amq.topic";
  private static final List<String> PREFIXES =
      List.of("/exchange", "/topic", "/queue", "/amq/queue", REPLY_QUEUE);

  enum Kind {
    /** A queue that its first use declares. */
    QUEUE,
    EXISTING_QUEUE,
    TOPIC,
    EXCHANGE
  }

  StompDestination {
    StompException.checkShort("The exchange in 'destination'", exchange);
    StompException.checkShort("The queue or routing key in 'destination'", key);
  }

  /** Parses a frame's destination. The topic exchange takes the place of {@code amq.topic}. */
  static StompDestination of(StompFrame frame, String topicExchange) {
    String text = frame.header("destination");
    if (text == null) {
      throw StompException.refusal(
          "Missing destination",
          "\"" + frame.command() + "\" must include a 'destination' header\n");
    } else if (text.indexOf('/') < 0) {
      return queue(unescape(text));
    } else if (isUnder(text, "/queue")) {
      return queue(name(text, "/queue", "queue"));
    } else if (isUnder(text, "/topic")) {
      return new StompDestination(Kind.TOPIC, topicExchange, name(text, "/topic", "topic"));
    } else if (isUnder(text, "/amq/queue")) {
      return new StompDestination(Kind.EXISTING_QUEUE, "", name(text, "/amq/queue", "amqqueue"));
    } else if (isUnder(text, "/exchange")) {
      return parseExchange(text.substring("/exchange".length()), topicExchange);
    } else if (text.startsWith(REPLY_QUEUE)) {
      return new StompDestination(
          Kind.EXISTING_QUEUE, "", unescape(text.substring(REPLY_QUEUE.length())));
    } else if (text.startsWith(TEMP_QUEUE)) {
      throw invalid("'" + text + "' is not a valid destination for '" + frame.command() + "'\n");
    }
    throw StompException.refusal(
        "Unknown destination",
        "'%s' is not a valid destination.\nValid destination types are: /temp-queue, %s.\n"
            .formatted(text, String.join(", ", PREFIXES)));
  }

  /** Returns whether a subscription gets a queue of its own. */
  boolean needsBinding() {
    return kind == Kind.TOPIC || kind == Kind.EXCHANGE;
  }

  /** Returns the destination that a MESSAGE shows. */
  static String format(String exchange, String key) {
    if (exchange.isEmpty() || exchange.equals(AMQ_TOPIC)) {
      return (exchange.isEmpty() ? "/queue/" : "/topic/") + escape(key);
    }
    return "/exchange/" + escape(exchange) + (key.isEmpty() ? "" : "/" + escape(key));
  }

  /** Returns the destination for AMQP's property {@code reply_to}. */
  static String formatReply(String replyTo) {
    return PREFIXES.stream().anyMatch(replyTo::startsWith) ? replyTo : REPLY_QUEUE + replyTo;
  }

  private static StompDestination queue(String name) {
    String stripped = Topology.strip(name);
    if (stripped.isEmpty()) {
      throw invalid("Destination cannot be blank");
    }
    return new StompDestination(Kind.QUEUE, "", stripped);
  }

  private static StompDestination parseExchange(String path, String topicExchange) {
    String[] parts = path.split("/", 4);
    if (parts.length < 2 || parts.length > 3 || parts[1].isEmpty()) {
      throw invalid("'" + path + "' is not a valid exchange destination\n");
    }
    String name = unescape(parts[1]);
    return new StompDestination(
        Kind.EXCHANGE,
        name.equals(AMQ_TOPIC) ? topicExchange : name,
        parts.length == 3 ? unescape(parts[2]) : "");
  }

  private static boolean isUnder(String text, String prefix) {
    return text.equals(prefix) || (text.startsWith(prefix) && text.charAt(prefix.length()) == '/');
  }

  private static String name(String text, String prefix, String type) {
    String path = text.substring(prefix.length());
    if (path.length() < 2 || path.lastIndexOf('/') > 0) {
      throw invalid("'" + path + "' is not a valid " + type + " destination\n");
    }
    return unescape(path.substring(1));
  }

  /** RabbitMQ undoes only this one of the escapes that it writes. */
  private static String unescape(String name) {
    return name.replace("%2F", "/");
  }

  private static String escape(String name) {
    StringBuilder escaped = new StringBuilder(name.length());
    for (byte b : name.getBytes(UTF_8)) {
      if (b < ' ' || b == '/' || b == '%') {
        escaped.append('%').append(HexFormat.of().withUpperCase().toHexDigits(b));
      } else {
        escaped.append((char) b);
      }
    }
    return escaped.toString();
  }

  private static StompException invalid(String detail) {
    return StompException.refusal("Invalid destination", detail);
  }
}
