package io.castellan.server.config;

import io.castellan.server.config.TlsSettings.ClientCertificates;
import org.jspecify.annotations.Nullable;

/**
 * The config of the AdminServer (ZOOKEEPER-1346).
 *
 * @param enabled whether it runs. {@code admin.enableServer} defaults to true, but the port is
 *     opened only if at least one supported {@code admin.} key is set
 * @param host the address to listen on
 * @param port the port to listen on
 * @param commandUrl the path prefix of all commands, such as {@code /commands}
 * @param idleMs the idle timeout of a connection
 * @param snapshotEnabled whether the snapshot command is enabled
 * @param restoreEnabled whether the restore command is enabled
 * @param rateLimitInterval the minimum interval between snapshots, in microseconds, and between
 *     restores, in milliseconds; Apache ZooKeeper uses the same number for both
 * @param behindProxies whether the client address is taken from {@code X-Forwarded-For}
 * @param https the HTTPS config, or null for plain HTTP only
 */
public record ZooAdmin(
    boolean enabled,
    String host,
    int port,
    String commandUrl,
    int idleMs,
    boolean snapshotEnabled,
    boolean restoreEnabled,
    long rateLimitInterval,
    boolean behindProxies,
    @Nullable Https https) {
  private static final String PREFIX = "zookeeper.admin.";

  /**
   * HTTPS on the admin port, which uses the quorum key store, as in Apache ZooKeeper.
   *
   * @param only whether plain HTTP is disabled ({@code admin.forceHttps})
   */
  public record Https(TlsSettings tls, boolean only) {
    static @Nullable Https of(Settings settings) {
      boolean only = settings.getBoolean(PREFIX + "forceHttps");
      if (!only && !settings.getBoolean(PREFIX + "portUnification")) {
        return null;
      }
      TlsSettings tls =
          ZooTls.settings(settings, ZooTls.QUORUM, false, false)
              .withClientCertificates(
                  settings.getBoolean(PREFIX + "needClientAuth")
                      ? ClientCertificates.NEEDED
                      : ClientCertificates.NONE);
      ZooTls.requireKeyStore(only ? "admin.forceHttps" : "admin.portUnification", tls);
      return new Https(tls, only);
    }
  }

  static ZooAdmin of(Settings settings) {
    boolean adminKeySet =
        settings.originals().keySet().stream()
            .anyMatch(name ->
                name.startsWith(PREFIX) && settings.table().get(name).effect() == KeyEffect.OBEYED);
    return new ZooAdmin(
        adminKeySet && settings.getBoolean("zookeeper.admin.enableServer"),
        settings.getText("zookeeper.admin.serverAddress"),
        settings.getInt("zookeeper.admin.serverPort"),
        settings.getText("zookeeper.admin.commandURL"),
        settings.getInt("zookeeper.admin.idleTimeout"),
        settings.getBoolean("zookeeper.admin.snapshot.enabled"),
        settings.getBoolean("zookeeper.admin.restore.enabled"),
        settings.getLong("zookeeper.admin.rateLimiterIntervalInMS"),
        settings.getBoolean("zookeeper.IPAuthenticationProvider.usexforwardedfor"),
        Https.of(settings));
  }
}
