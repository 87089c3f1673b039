package io.castellan.server.amqp.frontend;

/** What a port speaks. */
public enum ClientKind {
  AMQP("AMQP", "amqp091"),
  MQTT("MQTT", "mqtt"),
  WEB_MQTT("Web MQTT", "mqtt"),
  STOMP("STOMP", "stomp"),
  WEB_STOMP("Web STOMP", "stomp");

  private final String label;
  private final String protocol;

  ClientKind(String label, String protocol) {
    this.label = label;
    this.protocol = protocol;
  }

  public String label() {
    return label;
  }

  /** Returns the name under which its logins are counted. */
  public String protocol() {
    return protocol;
  }

  public String withArticle() {
    return (this == AMQP || this == MQTT ? "an " : "a ") + label;
  }
}
