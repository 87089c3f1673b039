package io.castellan.server.amqp.broker;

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
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A user in a vhost. Each check reads the current permissions, and throws 403.
 *
 * @param user null for the server itself, which may do anything
 * @param clientId an MQTT client's, which topic permissions may refer to
 */
public record VhostAccess(
    Definitions definitions,
    String vhost,
    @Nullable String user,
    InetAddress address,
    @Nullable String clientId) {
  public VhostAccess(
      Definitions definitions, String vhost, @Nullable String user, InetAddress address) {
    this(definitions, vhost, user, address, null);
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
      regex =
          regex.replace("{username}", Pattern.quote(user)).replace("{vhost}", Pattern.quote(vhost));
      regex = clientId == null ? regex : regex.replace("{client_id}", Pattern.quote(clientId));
      if (!NamePattern.matches(regex.isEmpty() ? "^$" : regex, routingKey)) {
        throw refused(right, "topic '" + routingKey + "' in " + exchange);
      }
    }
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
