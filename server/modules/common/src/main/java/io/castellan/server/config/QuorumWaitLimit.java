package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * How long a starting broker waits for the controllers in each step. There is no limit unless the
 * operator sets one, so that a cluster's nodes may start far apart.
 */
public record QuorumWaitLimit(int timeoutMs) {
  private static final String KEY = "initial.broker.registration.timeout.ms";

  public static @Nullable QuorumWaitLimit of(Settings settings) {
    return settings.isSet(KEY) ? new QuorumWaitLimit(settings.getInt(KEY)) : null;
  }

  public String message() {
    return "No active controller was reached within %s (%d). Check that most of the quorum's voters are running, or remove the key to wait for them"
        .formatted(KEY, timeoutMs);
  }
}
