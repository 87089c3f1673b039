package io.castellan.server.mqtt;

import io.netty.handler.codec.mqtt.MqttProperties;

/**
 * An application message in MQTT's terms. It is the stored format of retained messages and wills.
 *
 * @param expiresAtMs a wall-clock time, or {@link #NEVER}
 * @param properties see {@link ForwardedProperties}
 */
record Publication(
    String topic, byte[] payload, int qos, boolean retain, long expiresAtMs, byte[] properties) {
  static final long NEVER = Long.MAX_VALUE;

  /** Checks what a client has sent at a time. */
  static Publication of(
      String topic,
      byte[] payload,
      int qos,
      boolean retain,
      MqttProperties properties,
      long nowMs) {
    if (!MqttTopics.isTopic(topic)) {
      throw ReasonCode.BAD_TOPIC.because(
          "a topic is empty, has a wildcard, or has too many levels");
    }
    long seconds = MqttPackets.number(properties, MqttProperties.PUBLICATION_EXPIRY_INTERVAL, -1);
    return new Publication(
        topic,
        payload,
        qos,
        retain,
        seconds < 0 ? NEVER : nowMs + 1000 * seconds,
        ForwardedProperties.of(properties));
  }

  Publication with(int newQos, boolean newRetain) {
    return new Publication(topic, payload, newQos, newRetain, expiresAtMs, properties);
  }

  Publication laterBy(long ms) {
    return expiresAtMs == NEVER
        ? this
        : new Publication(topic, payload, qos, retain, expiresAtMs + ms, properties);
  }

  int size() {
    return 128 + topic.length() + payload.length + properties.length;
  }
}
