package io.castellan.server.config;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Who may do what, beside the rules that the cluster keeps.
 *
 * @param superUsers who may do everything, as {@code User:alice}
 * @param allowsWithoutRules whether everybody may do everything to a resource that has no rules
 */
public record AuthorizerSettings(Set<String> superUsers, boolean allowsWithoutRules) {
  /** Keys of the authorizer itself, which stock's table of keys does not know. */
  static final Set<String> OWN_KEYS = ownKeys();

  private static final String CLASS = "authorizer.class.name";

  /** Stock's authorizer on ZooKeeper, and its name before 2.4. */
  private static final Set<String> KNOWN =
      Set.of("kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer");

  private static Set<String> ownKeys() {
    Set<String> keys = new HashSet<>(AuthorizerZooKeeper.KEYS.keySet());
    keys.add("super.users");
    keys.add("allow.everyone.if.no.acl.found");
    return Set.copyOf(keys);
  }

  /**
   * What the settings say; null where nobody is asked.
   *
   * @throws ConfigException for an authorizer that is not stock's own
   */
  static @Nullable AuthorizerSettings of(Settings settings) {
    String name = settings.getText(CLASS);
    if (name.isEmpty()) {
      return null;
    }
    if (!KNOWN.contains(name)) {
      throw new ConfigException(
          CLASS
              + ": "
              + name
              + " (expected: kafka.security.authorizer.AclAuthorizer; classes written for stock"
              + " cannot be loaded, and without it everybody would be let in)");
    }
    // A wrong value is reported when the file is read, not when the broker connects.
    AuthorizerZooKeeper.of(settings, ZooKeeperConnect.of(settings));
    Set<String> superUsers = new TreeSet<>();
    for (String user : settings.originals().getOrDefault("super.users", "").split(";", -1)) {
      if (!user.isBlank()) {
        if (user.indexOf(':') <= 0) {
          throw new ConfigException("super.users: " + user + " (expected: User:name;User:name)");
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
