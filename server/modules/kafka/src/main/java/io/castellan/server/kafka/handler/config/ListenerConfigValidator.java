package io.castellan.server.kafka.handler.config;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSettings;

/** Checks that this broker can apply a new listener config before the change is accepted. */
@FunctionalInterface
public interface ListenerConfigValidator {
  /**
   * Validates a listener config by opening its key stores and ports and closing them again. May
   * block on file I/O and DNS.
   *
   * @throws ConfigException if one cannot be opened; the message says which
   */
  void check(ListenerSettings proposed);
}
