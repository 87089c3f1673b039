package io.castellan.server.mqtt;

/** The reason codes of MQTT 5 that the server sends. */
enum ReasonCode {
  SUCCESS(0),
  NO_SUBSCRIBERS(0x10),
  NO_SUBSCRIPTION(0x11),
  UNSPECIFIED(0x80),
  MALFORMED(0x81),
  PROTOCOL_ERROR(0x82),
  REJECTED(0x83),
  BAD_VERSION(0x84),
  BAD_CLIENT_ID(0x85),
  BAD_LOGIN(0x86),
  NOT_AUTHORIZED(0x87),
  UNAVAILABLE(0x88),
  SHUTTING_DOWN(0x8b),
  BAD_AUTH_METHOD(0x8c),
  KEEP_ALIVE_TIMEOUT(0x8d),
  TAKEN_OVER(0x8e),
  BAD_FILTER(0x8f),
  BAD_TOPIC(0x90),
  UNKNOWN_PACKET_ID(0x92),
  BAD_ALIAS(0x94),
  TOO_LARGE(0x95),
  QUOTA_EXCEEDED(0x97),
  ADMINISTRATIVE(0x98);

  final int code;

  ReasonCode(int code) {
    this.code = code;
  }

  boolean isFailure() {
    return code >= UNSPECIFIED.code;
  }

  MqttRefusal because(String detail) {
    return new MqttRefusal(this, detail);
  }

  /** Returns the code of a CONNACK, or -1 if MQTT 3 closes the connection without one. */
  int forConnect(boolean v5) {
    return switch (this) {
      case SUCCESS -> 0;
      case BAD_VERSION -> 1;
      case BAD_CLIENT_ID -> v5 ? code : 2;
      case BAD_LOGIN -> v5 ? code : 4;
      case NOT_AUTHORIZED, QUOTA_EXCEEDED -> v5 ? code : 5;
      case MALFORMED, PROTOCOL_ERROR, BAD_AUTH_METHOD, BAD_TOPIC, TOO_LARGE -> v5 ? code : -1;
      default -> v5 ? UNAVAILABLE.code : 3;
    };
  }
}
