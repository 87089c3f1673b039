package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * SASL authentication between the servers of an ensemble.
 *
 * @param learnerSection the JAAS section with which this server authenticates to its peers
 * @param serverSection the JAAS section with which it authenticates its peers
 * @param proves whether this server authenticates on outgoing connections
 * @param requires whether peers must authenticate
 * @param servicePrincipal the Kerberos principal of the peers, where {@code _HOST} stands for each
 *     peer's host
 * @param fipsMode whether DIGEST-MD5 is disabled
 * @param jaasFile the JAAS file, or null
 */
public record ZooQuorumSasl(
    String learnerSection,
    String serverSection,
    boolean proves,
    boolean requires,
    String servicePrincipal,
    boolean fipsMode,
    @Nullable String jaasFile) {
  private static final String PREFIX = "quorum.auth.";

  /**
   * Reads the SASL config for connections between ensemble servers. Returns null if quorum SASL is
   * disabled.
   */
  static @Nullable ZooQuorumSasl of(Settings settings) {
    boolean proves = settings.getBoolean(PREFIX + "learnerRequireSasl");
    boolean requires = settings.getBoolean(PREFIX + "serverRequireSasl");
    if (requires && !proves) {
      throw new ConfigException(
          "quorum.auth.serverRequireSasl is true, so quorum.auth.learnerRequireSasl must be true as"
              + " well");
    }
    if (!settings.getBoolean(PREFIX + "enableSasl")) {
      if (proves) {
        throw new ConfigException(
            "quorum.auth.learnerRequireSasl is true, so quorum.auth.enableSasl must be true as"
                + " well");
      }
      return null;
    }
    return new ZooQuorumSasl(
        settings.getText(PREFIX + "learner.saslLoginContext"),
        settings.getText(PREFIX + "server.saslLoginContext"),
        proves,
        requires,
        settings.getText(PREFIX + "kerberos.servicePrincipal"),
        settings.getBoolean("zookeeper.fips-mode"),
        settings.getString("java.security.auth.login.config"));
  }
}
