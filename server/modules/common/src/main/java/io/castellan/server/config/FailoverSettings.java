package io.castellan.server.config;

/**
 * How a node reacts to a peer that fails.
 *
 * @param early whether a refused connection may replace the wait for a session or fetch timeout
 */
public record FailoverSettings(boolean early) {
  public static FailoverSettings of(Settings settings) {
    return new FailoverSettings(settings.getBoolean("castellan.early.failover.enable"));
  }
}
