package io.castellan.server.config;

/**
 * Whether sessions are local to the server that the client is connected to, instead of being
 * replicated to the ensemble ({@code localSessionsEnabled}, {@code localSessionsUpgradingEnabled}).
 */
public enum LocalSessions {
  /** All sessions are global. */
  OFF,
  /** Sessions are local, and cannot create ephemeral nodes. */
  ON,
  /** Sessions start local and become global when they create an ephemeral node. */
  UPGRADED;

  static LocalSessions of(Settings settings) {
    if (!settings.getBoolean("localSessionsEnabled")) {
      return OFF;
    }
    return settings.getBoolean("localSessionsUpgradingEnabled") ? UPGRADED : ON;
  }
}
