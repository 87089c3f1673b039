package io.castellan.server.service;

import io.castellan.server.health.HealthSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a node, such as a server. The node starts its services in order on one thread, and
 * closes them in reverse order. A service may therefore use those before it for as long as it runs.
 */
public interface Service extends AutoCloseable {
  /** Returns when the service is ready. An interrupt aborts the start. */
  void start() throws Exception;

  /**
   * Returns the log lines that say where clients connect and where the data is. Called once the
   * service has started. Paths are absolute, because a reader of the log does not know the server's
   * working directory.
   */
  List<String> summary();

  /**
   * Returns the service's part of the node's health, or null while it has none. Any thread may call
   * this, also before and during {@link #start}.
   */
  default @Nullable HealthSource health() {
    return null;
  }

  /** Stops the service. Also called, to release what it opened, if {@link #start} has failed. */
  @Override
  void close();
}
