package io.castellan.server.kafka.network;

import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The SASL mechanisms and limits of one listener. Immutable.
 *
 * @param mechanisms the enabled mechanisms, in the order in which they are listed to clients
 * @param maxSessionMs the maximum session lifetime per mechanism; if 0 or absent, the session lasts
 *     as long as the credential
 * @param failureDelayMs how long the response to a failed authentication is delayed
 * @param maxTokenBytes the maximum size of a SASL message
 */
public record ListenerSaslConfig(
    List<SaslServerMechanism> mechanisms,
    Map<String, Long> maxSessionMs,
    int failureDelayMs,
    int maxTokenBytes)
    implements AutoCloseable {

  public List<String> mechanismNames() {
    return mechanisms.stream().map(SaslServerMechanism::name).toList();
  }

  /**
   * Returns the lifetime of the session that a completed SASL exchange has authenticated, or {@code
   * Long.MAX_VALUE} if the session does not expire.
   */
  long sessionLifetimeMs(SaslServerMechanism mechanism, SaslServerExchange exchange) {
    long maxMs = maxSessionMs.getOrDefault(mechanism.name(), 0L);
    return maxMs > 0 ? Math.min(maxMs, exchange.lifetimeMs()) : exchange.lifetimeMs();
  }

  /** Stops the background work of the listener's SASL mechanisms. */
  @Override
  public void close() {
    mechanisms.forEach(SaslServerMechanism::close);
  }

  /** Returns the mechanism with this name, or null. */
  @Nullable SaslServerMechanism find(String name) {
    for (SaslServerMechanism mechanism : mechanisms) {
      if (mechanism.name().equals(name)) {
        return mechanism;
      }
    }
    return null;
  }
}
