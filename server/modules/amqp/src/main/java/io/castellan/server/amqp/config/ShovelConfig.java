package io.castellan.server.amqp.config;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.Method;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A shovel, from a runtime parameter or from advanced.config.
 *
 * @param vhost empty for a static shovel
 * @param owner the user whose rights bound the shovel, or null for an administrator's
 * @param reconnectDelayMs 0 to stop at the first failure
 */
public record ShovelConfig(
    String vhost,
    String name,
    @Nullable String owner,
    Source source,
    Destination destination,
    AckMode ackMode,
    long reconnectDelayMs) {
  public static final int DEFAULT_PREFETCH = 1000;
  public static final int DEFAULT_RECONNECT_SECONDS = 5;

  /** The values of {@link Source#deleteAfter} that are not a count. */
  public static final long NEVER = Long.MAX_VALUE;

  public static final long QUEUE_LENGTH = -1;

  /** The properties that a shovel can set, besides {@code headers}. */
  public static final Set<String> TEXT_PROPERTIES =
      Set.of(
          "content_type content_encoding correlation_id reply_to expiration message_id type user_id app_id cluster_id"
              .split(" "));

  public static final Set<String> NUMBER_PROPERTIES =
      Set.of("delivery_mode", "priority", "timestamp");

  /** When a message is acknowledged at the source. */
  public enum AckMode {
    NO_ACK,
    ON_PUBLISH,
    ON_CONFIRM
  }

  /**
   * One side of a shovel.
   *
   * @param local whether its protocol is {@code local}, which takes only the vhost from a URI
   * @param declarations sent after each login. A dynamic shovel leaves an existing queue as it is
   * @param labels its queue, or its exchange and key, as the status and the headers name them
   */
  public record Side(
      List<AmqpUri> uris, boolean local, List<Method> declarations, FieldTable labels) {
    public String protocol() {
      return local ? "local" : "amqp091";
    }
  }

  /**
   * Where a shovel consumes.
   *
   * @param queue empty for the one that was declared last
   */
  public record Source(
      Side side, String queue, int prefetch, FieldTable consumerArguments, long deleteAfter) {}

  /**
   * Where a shovel publishes. A message keeps its exchange or routing key if that is null here.
   *
   * @param properties those to replace. A void value removes one
   */
  public record Destination(
      Side side,
      @Nullable String exchange,
      @Nullable String routingKey,
      FieldTable properties,
      boolean forwardHeaders,
      boolean timestampHeader) {
    /** Returns whether every message goes to the same queue, by its name. */
    public boolean isOneQueue() {
      return "".equals(exchange) && routingKey != null;
    }
  }

  public boolean isStatic() {
    return vhost.isEmpty();
  }

  /** Returns the largest value of one of the {@link #NUMBER_PROPERTIES}. */
  public static long maxValue(String property) {
    return property.equals("timestamp") ? Long.MAX_VALUE : 0xff;
  }
}
