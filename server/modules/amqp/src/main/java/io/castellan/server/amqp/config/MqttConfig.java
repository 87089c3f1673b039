package io.castellan.server.amqp.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys {@code mqtt.*}, apart from the listeners.
 *
 * @param maxSessionSeconds at most {@link #FOREVER}
 * @param clientIdFrom the part of a client's certificate that must be its id, or empty
 * @param anonymousUser null if {@code anonymous_login_user} is none
 */
public record MqttConfig(
    boolean allowAnonymous,
    String vhost,
    String exchange,
    int prefetch,
    long maxSessionSeconds,
    boolean quorumQueues,
    int topicAliasMaximum,
    int maxConnectBytes,
    int maxPacketBytes,
    int mailboxSoftLimit,
    boolean disconnectOnUnauthorized,
    boolean sparkplug,
    boolean retains,
    boolean certLogin,
    String clientIdFrom,
    String sanType,
    int sanIndex,
    boolean annotatesClientId,
    int loginTimeoutMs,
    @Nullable String anonymousUser,
    String anonymousPassword) {
  /** MQTT's session expiry interval for a session that never expires. */
  public static final long FOREVER = 0xffff_ffffL;

  private static final int MAX_PACKET_BYTES = 268_435_455;

  /**
   * Also reads RabbitMQ 3's {@code default_user}, {@code default_pass} and {@code
   * subscription_ttl}.
   */
  static MqttConfig read(AmqpSettings settings, @Nullable String nodeUser, String nodePassword) {
    String user = settings.text("mqtt.default_user", String.valueOf(nodeUser));
    long ttlMs = AmqpConfig.limit(settings, "mqtt.subscription_ttl", 86_400_000, 0, Long.MAX_VALUE);
    return new MqttConfig(
        settings.flag("mqtt.allow_anonymous", true),
        settings.text("mqtt.vhost", "/"),
        settings.text("mqtt.exchange", "amq.topic"),
        settings.capped("mqtt.prefetch", 10, 0, 65_535),
        settings
            .get("mqtt.max_session_expiry_interval_seconds")
            .map(s -> s.is("infinity") ? FOREVER : Math.min(FOREVER, s.number(0, Long.MAX_VALUE)))
            .orElse(Math.min(FOREVER, -Math.floorDiv(-ttlMs, 1000))),
        settings.choice("mqtt.durable_queue_type", List.of("classic", "quorum")).equals("quorum"),
        settings.number("mqtt.topic_alias_maximum", 16, 0, 65_535),
        settings.capped("mqtt.max_packet_size_unauthenticated", 65_536, 1, MAX_PACKET_BYTES),
        settings.capped("mqtt.max_packet_size_authenticated", 16 << 20, 1, MAX_PACKET_BYTES),
        settings.number("mqtt.mailbox_soft_limit", 200, 0, Integer.MAX_VALUE),
        settings.flag("mqtt.disconnect_on_unauthorized", true),
        settings.flag("mqtt.sparkplug", false),
        !settings.text("mqtt.retained_message_store", "").endsWith("_noop"),
        settings.flag("mqtt.ssl_cert_login", false),
        settings
            .get("mqtt.ssl_cert_client_id_from")
            .map(s -> s.oneOf(List.of("distinguished_name", "subject_alternative_name")))
            .orElse(""),
        settings.choice("mqtt.ssl_cert_login_san_type", List.of("dns", "ip", "email", "uri")),
        settings.number("mqtt.ssl_cert_login_san_index", 0, 0, Integer.MAX_VALUE),
        settings.flag("mqtt.message_interceptors.incoming.set_client_id_annotation.enabled", false),
        settings.number("mqtt.login_timeout", 10_000, 1, Integer.MAX_VALUE),
        nodeUser == null ? null : user,
        settings.text("mqtt.default_pass", nodePassword));
  }

  /** Leaves out the password. */
  @Override
  public String toString() {
    return "MQTT's settings";
  }
}
