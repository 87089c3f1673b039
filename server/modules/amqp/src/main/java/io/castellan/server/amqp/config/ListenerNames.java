package io.castellan.server.amqp.config;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The names by which RabbitMQ's health checks know the protocols of listeners. */
public final class ListenerNames {
  private static final Pattern CLIENTS =
      Pattern.compile("(web[-_]?)?(amqp|mqtt|stomp)(?:\\d[\\d._-]*)?(s|[+/](?:tls|ssl))?");

  private ListenerNames() {}

  /** Returns the listed name for an alias, such as {@code mqtt/ssl} for {@code mqtts}. */
  public static String canonical(String alias) {
    String name = alias.toLowerCase(Locale.ROOT);
    Matcher parts = CLIENTS.matcher(name);
    // RabbitMQ's AMQP port also serves AMQP 1.0, and this one does not.
    if (parts.matches() && !name.startsWith("amqp1")) {
      boolean tls = parts.group(3) != null;
      return parts.group(1) == null
          ? parts.group(2) + (tls ? "/ssl" : "")
          : (tls ? "https" : "http") + "/web-" + parts.group(2);
    }
    return switch (name) {
      case "management", "management_ui", "ui", "http_api" -> "http";
      case "prometheus" -> "http/prometheus";
      case "cli", "distribution" -> "clustering";
      default -> name;
    };
  }
}
