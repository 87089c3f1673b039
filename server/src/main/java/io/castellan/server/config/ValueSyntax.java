package io.castellan.server.config;

import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What {@link ConfigParser} may remove from, or replace in, the value of a key. */
enum ValueSyntax {
  /** Numbers, names, addresses and lists of them: comments, quotes, blanks and punctuation. */
  PLAIN,
  /** A file name: comments and quotes. */
  PATH,
  /** File names separated by commas, which may be full-width. */
  PATH_LIST,
  /** A name that other programs compare: comments and quotes, but Apache's reading of its bytes. */
  LABEL,
  /**
   * Principals: as a label, but the separators may be full-width. A distinguished name makes the
   * whole value free text.
   */
  PRINCIPALS,
  /** Distinguished names, rules and regular expressions: nothing. */
  FREE_TEXT,
  /**
   * Passwords, and the values of unknown keys, which may be passwords: nothing, and never shown.
   */
  SECRET;

  private static final Set<String> FREE_TEXT_KEYS =
      Set.of(
          "ssl.principal.mapping.rules",
          "sasl.kerberos.principal.to.local.rules",
          "X509AuthenticationProvider.superUser",
          "letAnySaslUserDoX",
          "security.auth_to_local");

  private static final Set<String> PATH_KEYS =
      Set.of("dataDir", "dataLogDir", "dynamicConfigFile", "oraclePath", "metadata.log.dir");

  /** Keys of the authorizer and of clients, which the broker's table does not have. */
  private static final Set<String> OTHER_PLAIN_KEYS =
      Set.of("allow.everyone.if.no.acl.found", "security.protocol", "sasl.mechanism");

  private static final String AUTHORIZER = "authorizer.";

  /** For a key of server.properties or of a client's properties. */
  static ValueSyntax ofKafka(String key) {
    String name = Settings.withoutListener(key);
    if (ConfigProviders.isOfProviders(name)) {
      return name.endsWith(".class") ? PLAIN : FREE_TEXT;
    }
    if (OTHER_PLAIN_KEYS.contains(name) || name.equals(AUTHORIZER + "zookeeper.url")) {
      return PLAIN;
    }
    if (name.equals("super.users")) {
      return PRINCIPALS;
    }
    if (name.equals("log.dirs") || name.equals("log.dir")) {
      return PATH_LIST;
    }
    if (name.startsWith(AUTHORIZER + "zookeeper.")) {
      name = name.substring(AUTHORIZER.length());
    }
    ConfigKey known = ConfigTable.broker().find(name);
    ValueSyntax syntax = of(name, known);
    boolean text =
        known != null && (known.type() == ValueType.STRING || known.type() == ValueType.LIST);
    boolean label = name.equals("broker.rack") || name.startsWith("sasl.oauthbearer.");
    return syntax == PLAIN && text && label ? LABEL : syntax;
  }

  /** For a key of zoo.cfg or of its dynamic file. */
  static ValueSyntax ofZooKeeper(String key) {
    if (Membership.isKeyOfEnsemble(key) || key.startsWith("authProvider.")) {
      return PLAIN;
    }
    if (key.equals("superUser") || key.startsWith("superUser.")) {
      return PRINCIPALS;
    }
    ConfigKey known = ConfigTable.zoo().find(key);
    return of(key, known != null ? known : ConfigTable.zoo().find("zookeeper." + key));
  }

  private static ValueSyntax of(String name, @Nullable ConfigKey known) {
    if (FREE_TEXT_KEYS.contains(name)) {
      return FREE_TEXT;
    }
    if (known == null || known.isSensitive()) {
      return SECRET;
    }
    boolean path =
        PATH_KEYS.contains(name)
            || name.endsWith(".location")
            || name.endsWith(".passwordPath")
            || name.toLowerCase(Locale.ROOT).endsWith(".file");
    return path ? PATH : PLAIN;
  }

  /** The syntax that applies to a value, given the rest of its line. */
  ValueSyntax of(String rest) {
    if (this != PRINCIPALS) {
      return this;
    }
    return rest.split("\\s#", 2)[0].contains("=") ? FREE_TEXT : this;
  }

  /** Whether the value is taken exactly as Apache's servers take it. */
  boolean isVerbatim() {
    return this == FREE_TEXT || this == SECRET;
  }

  /** Whether other programs compare the value, so that its bytes keep Apache's reading. */
  boolean isName() {
    return this == LABEL || this == PRINCIPALS;
  }

  boolean isPath() {
    return this == PATH || this == PATH_LIST;
  }
}
