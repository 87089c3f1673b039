package io.castellan.server.config;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's authentication and authorization config.
 *
 * @param skipAcl whether ACL checks are skipped
 * @param digest the {@code digest} scheme
 * @param sasl the {@code sasl} scheme
 * @param certificates the {@code x509} scheme
 * @param ensemble the {@code ensemble} scheme
 * @param superUsers the SASL names that are super users ({@code zookeeper.superUser} and {@code
 *     zookeeper.superUser.N})
 * @param required the authentication that a connection needs before it may send requests
 * @param betweenServers SASL between ensemble members, or null if it is disabled
 */
public record ZooAuth(
    boolean skipAcl,
    Digest digest,
    ZooSasl sasl,
    Certificates certificates,
    Ensemble ensemble,
    Set<String> superUsers,
    Required required,
    @Nullable ZooQuorumSasl betweenServers) {
  private static final String DIGEST = "zookeeper.DigestAuthenticationProvider.";

  /**
   * The config of ZooKeeper's {@code digest} authentication scheme, which uses a user name and
   * password.
   *
   * @param enabled whether the scheme is enabled
   * @param algorithm the digest algorithm, such as {@code SHA1}
   * @param superDigest {@code name:digest} of the super user, or empty; this value is secret
   */
  public record Digest(boolean enabled, String algorithm, String superDigest) {
    /** Returns a description that does not contain the super user's digest. */
    @Override
    public String toString() {
      return "Digest[enabled="
          + enabled
          + ", algorithm="
          + algorithm
          + ", superDigest="
          + (superDigest.isEmpty() ? "unset" : "[hidden]")
          + "]";
    }
  }

  /**
   * The config of ZooKeeper's {@code x509} authentication scheme, which uses client certificates.
   *
   * @param enabled whether the scheme is enabled
   * @param superUser the certificate subject of the super user, or empty
   */
  public record Certificates(boolean enabled, String superUser) {}

  /**
   * The config of ZooKeeper's {@code ensemble} authentication scheme, with which a client checks
   * that it is connected to the right ensemble.
   *
   * @param enabled whether the scheme is enabled
   * @param names the accepted ensemble names; empty to accept any name
   */
  public record Ensemble(boolean enabled, Set<String> names) {}

  /**
   * The authentication required by {@code zookeeper.enforce.auth.*} and {@code
   * zookeeper.sessionRequireClientSASLAuth}.
   *
   * @param enabled whether authentication is required
   * @param schemes the accepted schemes; an identity in any one of them is enough
   */
  public record Required(boolean enabled, List<String> schemes) {}

  static ZooAuth of(Settings settings) {
    ZkAuthProviders providers = ZkAuthProviders.of(settings);
    String superDigest = settings.getString(DIGEST + "superDigest");
    return new ZooAuth(
        settings.getText("zookeeper.skipACL").equals("yes"),
        new Digest(
            providers.isEnabled(ZkAuthProviders.DIGEST), algorithm(settings), orEmpty(superDigest)),
        ZooSasl.of(settings, providers.isEnabled(ZkAuthProviders.SASL)),
        new Certificates(
            providers.isEnabled(ZkAuthProviders.X509),
            orEmpty(settings.getString("zookeeper.X509AuthenticationProvider.superUser"))),
        new Ensemble(
            providers.isEnabled(ZkAuthProviders.ENSEMBLE),
            Set.copyOf(settings.getList("zookeeper.ensembleAuthName"))),
        providers.superUsers(),
        required(settings, providers),
        ZooQuorumSasl.of(settings));
  }

  private static String orEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }

  private static String algorithm(Settings settings) {
    return DigestAlgorithmValidator.requireAvailable(
        DIGEST + "digestAlg", settings.getText(DIGEST + "digestAlg"));
  }

  private static Required required(Settings settings, ZkAuthProviders providers) {
    if (settings.getBoolean("zookeeper.sessionRequireClientSASLAuth")) {
      return requireSchemes(
          "zookeeper.sessionRequireClientSASLAuth", List.of(ZkAuthProviders.SASL), providers);
    }
    List<String> schemes = settings.getList("zookeeper.enforce.auth.schemes");
    if (!settings.getBoolean("zookeeper.enforce.auth.enabled")) {
      return new Required(false, schemes);
    }
    if (schemes.isEmpty()) {
      throw new ConfigException(
          "zookeeper.enforce.auth.enabled is true, but no scheme is listed. Set"
              + " zookeeper.enforce.auth.schemes");
    }
    return requireSchemes("zookeeper.enforce.auth.schemes", schemes, providers);
  }

  /**
   * Rejects a config that requires an authentication scheme that is not enabled, because no client
   * could then authenticate.
   */
  private static Required requireSchemes(
      String key, List<String> schemes, ZkAuthProviders providers) {
    for (String scheme : schemes) {
      if (!providers.isEnabled(scheme)) {
        throw new ConfigException(
            key
                + ": scheme "
                + scheme
                + " is not available. Use one of "
                + String.join(", ", providers.schemes())
                + (scheme.equals(ZkAuthProviders.SASL)
                    ? ", or enable it with authProvider.sasl=" + ZkAuthProviders.SASL_CLASS
                    : ""));
      }
    }
    return new Required(true, schemes);
  }
}
