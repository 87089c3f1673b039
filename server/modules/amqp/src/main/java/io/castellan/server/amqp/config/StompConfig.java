package io.castellan.server.amqp.config;

/**
 * The keys {@code stomp.*}, apart from the listeners.
 *
 * @param httpAuth {@code web_stomp.use_http_auth}
 */
public record StompConfig(
    String defaultUser,
    String defaultPassword,
    String vhost,
    String topicExchange,
    boolean nackRequeues,
    boolean implicitConnect,
    boolean hidesServer,
    int maxFrameBytes,
    boolean certLogin,
    boolean httpAuth,
    int loginTimeoutMs) {
  static StompConfig read(AmqpSettings settings) {
    return new StompConfig(
        settings.text("stomp.default_user", "guest"),
        settings.text("stomp.default_pass", "guest"),
        settings.text("stomp.default_vhost", "/"),
        settings.text("stomp.default_topic_exchange", "amq.topic"),
        settings.flag("stomp.default_nack_requeue", true),
        settings.flag("stomp.implicit_connect", false),
        settings.flag("stomp.hide_server_info", false),
        settings.capped("stomp.max_frame_size", 4 << 20, 1, 512 << 20),
        settings.flag("stomp.ssl_cert_login", false),
        settings.flag("web_stomp.use_http_auth", false),
        settings.number("stomp.login_timeout", 10_000, 1, Integer.MAX_VALUE));
  }

  /** Leaves out the password. */
  @Override
  public String toString() {
    return "STOMP's settings";
  }
}
