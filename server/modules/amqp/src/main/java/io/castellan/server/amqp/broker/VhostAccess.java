package io.castellan.server.amqp.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.NamePattern;
import java.net.InetAddress;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A user in a vhost. Each check reads the current permissions, and throws 403. Thread-safe. */
public final class VhostAccess {
  private static final Pattern VARIABLE = Pattern.compile("\\{(username|vhost|client_id)}");
  private static final Pattern WILDCARD = Pattern.compile("(?:^|\\.)[*#](?:\\.|\\z)");

  /** A topic permission's expression, and what it allows this client. */
  private record Expanded(String template, Predicate<String> allows) {}

  private final Definitions definitions;
  private final String vhost;
  private final @Nullable String user;
  private final InetAddress address;
  private final @Nullable String clientId;

  // Each device has its own expressions, which are too many for NamePattern's cache.
  private volatile @Nullable Expanded writable;
  private volatile @Nullable Expanded readable;

  public VhostAccess(
      Definitions definitions, String vhost, @Nullable String user, InetAddress address) {
    this(definitions, vhost, user, address, null);
  }

  /**
   * Creates a client's access.
   *
   * @param user null for the server itself, which may do anything
   * @param clientId an MQTT client's, which topic permissions may refer to
   */
  public VhostAccess(
      Definitions definitions,
      String vhost,
      @Nullable String user,
      InetAddress address,
      @Nullable String clientId) {
    this.definitions = definitions;
    this.vhost = vhost;
    this.user = user;
    this.address = address;
    this.clientId = clientId;
  }

  public Definitions definitions() {
    return definitions;
  }

  public String vhost() {
    return vhost;
  }

  public @Nullable String user() {
    return user;
  }

  public InetAddress address() {
    return address;
  }

  public @Nullable String clientId() {
    return clientId;
  }

  public enum Right {
    CONFIGURE,
    WRITE,
    READ;

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public static VhostAccess internal(Definitions definitions, String vhost) {
    return new VhostAccess(definitions, vhost, null, InetAddress.getLoopbackAddress());
  }

  /** Returns the same user in another vhost. */
  public VhostAccess in(String other) {
    return new VhostAccess(definitions, other, user, address, clientId);
  }

  public void checkQueue(Right right, String name) {
    check(right, "queue", name);
  }

  public void checkExchange(Right right, String name) {
    check(right, "exchange", name.isEmpty() ? "amq.default" : name);
  }

  private void check(Right right, String kind, String name) {
    if (!has(right, name)) {
      throw refused(right, Definition.describe(kind, vhost, name));
    }
  }

  public boolean has(Right right, String name) {
    Permission permission = user == null ? null : definitions.permission(vhost, user);
    if (permission == null) {
      return user == null;
    }
    String regex =
        switch (right) {
          case CONFIGURE -> permission.configure();
          case WRITE -> permission.write();
          case READ -> permission.read();
        };
    return !regex.isEmpty() && NamePattern.matches(regex, name);
  }

  /** Checks a routing key of a topic exchange. Without a topic permission, all are allowed. */
  public void checkTopic(Right right, Exchange exchange, String routingKey) {
    if (user != null
        && exchange.routingType().equals("topic")
        && definitions.get(TopicPermission.key(vhost, user, exchange.name()))
            instanceof TopicPermission permission) {
      String regex = right == Right.WRITE ? permission.write() : permission.read();
      if (!allows(right, regex.isEmpty() ? "^$" : regex, routingKey)) {
        throw refused(right, "topic '" + routingKey + "' in " + exchange);
      }
    }
  }

  private boolean allows(Right right, String template, String routingKey) {
    if (template.indexOf('{') < 0) {
      return NamePattern.matches(template, routingKey);
    }
    return expanded(right, template).test(routingKey);
  }

  /** Returns the same object for as long as the permission is unchanged. */
  Predicate<String> expanded(Right right, String template) {
    Expanded last = right == Right.WRITE ? writable : readable;
    if (last == null || !last.template.equals(template)) {
      // In one pass, so that no value is searched for variables.
      String regex =
          VARIABLE
              .matcher(template)
              .replaceAll(variable -> Matcher.quoteReplacement(valueOf(variable.group(1), right)));
      // A channel may alternate between exchanges, whereas a device has one.
      last =
          new Expanded(
              template,
              clientId == null
                  ? key -> NamePattern.matches(regex, key)
                  : NamePattern.compile(regex));
      if (right == Right.WRITE) {
        writable = last;
      } else {
        readable = last;
      }
    }
    return last.allows;
  }

  private String valueOf(String variable, Right right) {
    if (!variable.equals("client_id")) {
      return literal(variable.equals("vhost") ? vhost : requireNonNull(user));
    } else if (clientId == null) {
      return "{client_id}";
    }
    // In a binding key, such an id would be a wildcard for the topics of all devices.
    return right == Right.READ && WILDCARD.matcher(clientId).find() ? "(?!)" : literal(clientId);
  }

  private static String literal(String text) {
    StringBuilder regex = new StringBuilder();
    for (int c : text.codePoints().toArray()) {
      if (Character.isLetterOrDigit(c)) {
        regex.appendCodePoint(c);
      } else {
        regex.append("\\x{").append(Integer.toHexString(c)).append('}');
      }
    }
    return regex.toString();
  }

  public boolean hasTag(String tag) {
    User account = user == null ? null : definitions.user(user);
    return user == null || (account != null && account.tags().contains(tag));
  }

  private AmqpException refused(Right right, String what) {
    return new AmqpException(
        ReplyCode.ACCESS_REFUSED,
        right.label() + " access to " + what + " refused for user '" + user + "'");
  }
}
