package io.castellan.server.config;

import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads config files without validating them, and tells which of their values may be shown. */
public final class ConfigSecrets {
  private ConfigSecrets() {}

  /**
   * Returns whether a key is known, and is not a secret's. An unknown key may be a misspelled one.
   */
  public static boolean isPublic(String key) {
    if (ConfigProviderResolver.isProviderDefinitionKey(key)) {
      return key.endsWith(".class");
    }
    return ValueCleanupRules.ofKafka(key.replaceFirst("^kafkastore\\.", ""))
            != ValueCleanupRules.SECRET
        || ValueCleanupRules.ofZooKeeper(key) != ValueCleanupRules.SECRET
        || key.equals("cluster.id")
        || isPublic(ConfigTable.console().find(key))
        || isPublic(ConfigTable.topic().find(key));
  }

  private static boolean isPublic(@Nullable ConfigKey key) {
    return key != null && !key.isSensitive();
  }

  public static Map<String, String> readKafka(Path file, PortOffset offset) {
    return values(ConfigFile.ofKafka(file), offset);
  }

  public static Map<String, String> readZooKeeper(Path file, PortOffset offset) {
    return values(ConfigFile.ofZooKeeper(file), offset);
  }

  private static Map<String, String> values(ConfigFile file, PortOffset offset) {
    offset.applyTo(file);
    return file.values();
  }

  /** Returns the entries with the values of their config providers. */
  public static Map<String, String> resolve(
      Map<String, String> entries, Map<String, String> environment) {
    return ConfigProviderResolver.resolve(entries, environment);
  }
}
