package io.castellan.server.config;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The authorizer config that grants access beyond what the ACLs allow.
 *
 * @param superUsers principals that may perform any operation, such as {@code User:alice}
 * @param allowsWithoutRules the value of {@code allow.everyone.if.no.acl.found}
 */
public record AuthorizerSettings(Set<String> superUsers, boolean allowsWithoutRules) {
  /**
   * Keys that the authorizer reads itself and that are not in Apache Kafka's broker config
   * definition.
   */
  static final Set<String> AUTHORIZER_KEYS = authorizerKeys();

  private static final String CLASS_KEY = "authorizer.class.name";

  /**
   * The class names of Apache Kafka's ZooKeeper-based authorizer: the current one and the one used
   * before Kafka 2.4.
   */
  private static final Set<String> SUPPORTED_CLASSES =
      Set.of("kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer");

  private static final String KRAFT_CLASS =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

  private static Set<String> authorizerKeys() {
    Set<String> keys = new HashSet<>(AuthorizerZkConfig.KEYS.keySet());
    keys.add("super.users");
    keys.add("allow.everyone.if.no.acl.found");
    return Set.copyOf(keys);
  }

  /**
   * Returns the authorizer config, or null if no authorizer is configured.
   *
   * @throws ConfigException for a custom authorizer class
   */
  static @Nullable AuthorizerSettings of(Settings settings) {
    String name = settings.getText(CLASS_KEY);
    if (name.isEmpty()) {
      return null;
    }
    boolean kraftStyle = ServerPropertiesParser.isKraftStyle(settings);
    if (!SUPPORTED_CLASSES.contains(name) && !(kraftStyle && name.equals(KRAFT_CLASS))) {
      throw new ConfigException(
              CLASS_KEY
                  + ": "
                  + name
                  + " is not supported. Castellan cannot load custom authorizers, and ignoring this one"
                  + " would allow all requests. Use "
                  + (kraftStyle ? KRAFT_CLASS : "kafka.security.authorizer.AclAuthorizer"))
          .forPlugin(CLASS_KEY);
    }
    // Parse the authorizer's ZooKeeper config now, only to validate it, so that an invalid value is
    // reported before the broker connects.
    if (!kraftStyle) {
      AuthorizerZkConfig.of(settings, ZooKeeperConnect.of(settings));
    }
    Set<String> superUsers = new TreeSet<>();
    for (String user : settings.originals().getOrDefault("super.users", "").split(";", -1)) {
      if (!user.isBlank()) {
        if (user.indexOf(':') <= 0) {
          throw new ConfigException(
              "super.users: " + user + " is not a principal. The format is User:name;User:name");
        }
        superUsers.add(user.trim());
      }
    }
    return new AuthorizerSettings(
        Set.copyOf(superUsers),
        settings
            .originals()
            .getOrDefault("allow.everyone.if.no.acl.found", "false")
            .trim()
            .equalsIgnoreCase("true"));
  }
}
