package io.castellan.server.kafka.handler.config;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSettings;

/** Checks that this broker can apply a new listener config before the change is accepted. */
@FunctionalInterface
public interface ListenerConfigValidator {
  /**
   * Opens and closes the key stores and ports of the config. May block on file I/O and DNS.
   *
   * @throws ConfigException if one cannot be opened; the message says which
   */
  void check(ListenerSettings proposed);
}
