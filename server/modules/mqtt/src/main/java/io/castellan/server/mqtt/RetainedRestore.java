package io.castellan.server.mqtt;

import io.castellan.server.amqp.broker.RetainedImport;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.lane.Clock;
import io.castellan.server.logs.Fragments;
import org.jspecify.annotations.Nullable;

/**
 * Checks the retained messages of a backup, so that none is stored that a subscriber cannot get.
 */
record RetainedRestore(MqttTopics topics, Clock clock) implements RetainedImport {
  @Override
  public @Nullable ClientState toState(String vhost, byte[] value) {
    byte[] escaped = Fragments.escape(value);
    Publication message;
    try {
      message =
          RetainedMessages.read(new ClientState(vhost, RetainedMessages.TABLE, "", 0, escaped));
      var _ = ForwardedProperties.toAmqp(message, 0, topics, clock); // It parses them.
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("a value is no retained message", e);
    }
    if (!MqttTopics.isTopic(message.topic()) || message.qos() < 0 || message.qos() > 2) {
      throw new IllegalArgumentException("a retained message has an invalid topic or QoS");
    }
    // The reaper visits only the messages that have a token.
    long token = message.expiresAtMs() == Publication.NEVER ? 0 : MqttSession.newToken();
    return message.expiresAtMs() <= clock.wallClockMs()
        ? null
        : new ClientState(vhost, RetainedMessages.TABLE, message.topic(), token, escaped);
  }
}
