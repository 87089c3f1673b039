package io.castellan.server.config;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The enabled ZooKeeper authentication schemes. As in Apache ZooKeeper, {@code ip} and {@code
 * digest} are enabled by default, and others by naming their class in {@code authProvider.NAME}.
 *
 * @param schemes the scheme names
 * @param superUsers the names of the super users
 */
record ZkAuthProviders(Set<String> schemes, Set<String> superUsers) {
  static final String DIGEST = "digest";
  static final String SASL = "sasl";
  static final String ENSEMBLE = "ensemble";
  static final String SASL_CLASS = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

  /**
   * The prefix of the config keys that name authentication providers, as {@link
   * ZooCfgSystemPropertyMerger} stores them.
   */
  static final String PREFIX = "zookeeper.authProvider.";

  private static final String SUPER_USER = "zookeeper.superUser";
  private static final String IP = "ip";
  static final String X509 = "x509";

  private static final Map<String, String> SCHEME_OF_CLASS =
      Map.of(
          SASL_CLASS,
          SASL,
          "org.apache.zookeeper.server.auth.DigestAuthenticationProvider",
          DIGEST,
          "org.apache.zookeeper.server.auth.IPAuthenticationProvider",
          IP,
          "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider",
          ENSEMBLE,
          "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
          X509);

  /**
   * Reads the ZooKeeper authentication providers from the config.
   *
   * @throws ConfigException for a provider class that is not built into Apache ZooKeeper
   */
  static ZkAuthProviders of(Settings settings) {
    Set<String> schemes = new TreeSet<>(Set.of(IP));
    if (settings.getBoolean("zookeeper.DigestAuthenticationProvider.enabled")) {
      schemes.add(DIGEST);
    }
    Set<String> superUsers = new TreeSet<>();
    settings
        .originals()
        .forEach((key, value) -> {
          if (key.startsWith(PREFIX)) {
            schemes.add(scheme(key, value));
          } else if (key.equals(SUPER_USER) || key.startsWith(SUPER_USER + ".")) {
            superUsers.add(value);
          }
        });
    if (acceptsTls(settings)) {
      schemes.add(X509);
    }
    return new ZkAuthProviders(Set.copyOf(schemes), Set.copyOf(superUsers));
  }

  boolean isEnabled(String scheme) {
    return schemes.contains(scheme);
  }

  /** Returns whether clients can connect over TLS, which enables the x509 scheme. */
  private static boolean acceptsTls(Settings settings) {
    return settings.isSet("secureClientPort")
        || settings.getBoolean("zookeeper.client.portUnification");
  }

  private static String scheme(String key, String className) {
    String scheme = SCHEME_OF_CLASS.get(className);
    if (scheme == null) {
      throw new ConfigException(
          key
              + ": "
              + className
              + " is not supported. Castellan cannot load custom authentication providers, and"
              + " ignoring this one would change who has access. Use a provider built into"
              + " ZooKeeper, or remove the key");
    }
    return scheme;
  }
}
