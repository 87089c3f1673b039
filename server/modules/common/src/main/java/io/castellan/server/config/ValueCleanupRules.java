package io.castellan.server.config;

import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which {@link LenientPropertiesParser} cleans up a config value, for example by
 * stripping comments and quotes. Each kind of value has its own rules.
 */
enum ValueCleanupRules {
  /**
   * The syntax of plain config values: numbers, names, addresses and lists of them. Comments and
   * quotes are stripped, and whitespace and punctuation are normalized.
   */
  PLAIN,
  /** The syntax of a config value that is a file path. Comments and quotes are stripped. */
  PATH,
  /**
   * The syntax of a config value that is a comma-separated list of file paths. Full-width commas,
   * as typed on Chinese keyboards, are also accepted as separators.
   */
  PATH_LIST,
  /**
   * The syntax of names such as {@code broker.rack}, which must be read exactly as Apache Kafka and
   * Apache ZooKeeper read them. The bytes are therefore decoded as ISO-8859-1. Comments and quotes
   * are stripped.
   */
  LABEL,
  /**
   * The syntax of a list of principals, such as {@code super.users}. Comments and quotes are
   * stripped as for {@link #LABEL}, and full-width Unicode colons and semicolons are accepted as
   * separators. A value that contains an X.500 distinguished name is taken verbatim.
   */
  PRINCIPALS,
  /**
   * The syntax of free-text config values, such as distinguished names, rules and regular
   * expressions. Such values are read verbatim.
   */
  FREE_TEXT,
  /**
   * The syntax of secret values: passwords, and values of unknown keys, which may be passwords.
   * Such values are read verbatim and never displayed.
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

  /**
   * Authorizer and client config keys that are missing from the broker's config definitions, but
   * whose values are parsed by the {@link #PLAIN} rules.
   */
  private static final Set<String> OTHER_PLAIN_KEYS =
      Set.of(
          "allow.everyone.if.no.acl.found",
          "bootstrap.servers",
          "security.protocol",
          "sasl.mechanism");

  private static final String AUTHORIZER = "authorizer.";

  /**
   * Returns the syntax rules for parsing the value of a key in server.properties or a client
   * properties file.
   */
  static ValueCleanupRules ofKafka(String key) {
    String name = Settings.withoutListener(key);
    if (ConfigProviderResolver.isProviderDefinitionKey(name)) {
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
    ValueCleanupRules syntax = of(name, known);
    boolean text =
        known != null && (known.type() == ValueType.STRING || known.type() == ValueType.LIST);
    boolean label = name.equals("broker.rack") || name.startsWith("sasl.oauthbearer.");
    return syntax == PLAIN && text && label ? LABEL : syntax;
  }

  /**
   * Returns the syntax rules for parsing the value of a key in zoo.cfg or its dynamic config file.
   */
  static ValueCleanupRules ofZooKeeper(String key) {
    if (Membership.isMembershipKey(key) || key.startsWith("authProvider.")) {
      return PLAIN;
    }
    if (key.equals("superUser") || key.startsWith("superUser.")) {
      return PRINCIPALS;
    }
    ConfigKey known = ConfigTable.zoo().find(key);
    return of(key, known != null ? known : ConfigTable.zoo().find("zookeeper." + key));
  }

  /** Returns the rules for a key in the schema-registry.properties of Confluent's registry. */
  static ValueCleanupRules ofRegistry(String key) {
    boolean plain =
        key.matches(
            "kafkastore\\.(topic(\\.replication\\.factor)?|connection\\.url)|port|listener\\.protocol\\.map|mode\\.mutability"
                + "|(authentication|access\\.control|schema\\.validate)\\..+|ssl\\.client\\.authentication"
                + "|.*\\.(compatibility\\.level|group\\.id|eligibility|extension\\.class(es)?)");
    return plain ? PLAIN : ofKafka(key.replaceFirst("^kafkastore\\.", ""));
  }

  private static ValueCleanupRules of(String name, @Nullable ConfigKey known) {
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

  /**
   * Returns the syntax rules for parsing a particular config value. These are normally the rules of
   * its key, but a principal list that contains a distinguished name is parsed as {@link
   * #FREE_TEXT}.
   */
  ValueCleanupRules of(String rest) {
    if (this != PRINCIPALS) {
      return this;
    }
    return rest.split("\\s#", 2)[0].contains("=") ? FREE_TEXT : this;
  }

  /**
   * Returns whether values of this syntax are parsed exactly as Apache Kafka and Apache ZooKeeper
   * parse them, without stripping quotes or trailing comments.
   */
  boolean isVerbatim() {
    return this == FREE_TEXT || this == SECRET;
  }

  /**
   * Returns whether the value is a name, such as a rack or a principal, that must match what other
   * programs see. Such a value is decoded with the same charset as in Apache Kafka and Apache
   * ZooKeeper.
   */
  boolean isName() {
    return this == LABEL || this == PRINCIPALS;
  }

  boolean isPath() {
    return this == PATH || this == PATH_LIST;
  }
}
