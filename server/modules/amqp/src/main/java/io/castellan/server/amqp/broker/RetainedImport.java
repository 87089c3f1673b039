package io.castellan.server.amqp.broker;

import io.castellan.server.amqp.definition.Definition.ClientState;
import org.jspecify.annotations.Nullable;

/**
 * Checks retained messages from a backup, whose format only MQTT's front end knows. Thread-safe.
 */
public interface RetainedImport {
  /**
   * Returns what to store for a value, or null if the message has expired.
   *
   * @throws IllegalArgumentException if it is no retained message
   */
  @Nullable ClientState toState(String vhost, byte[] value);
}
