package io.castellan.server.kafka.metadata;

/**
 * The parsed path of an entity's config, such as {@code topics/t}.
 *
 * @param name the key under which a {@link ClusterImage} holds the config
 */
record ConfigPath(Kind kind, String name) {
  enum Kind {
    TOPIC,
    BROKER,
    USER,
    OTHER
  }

  static ConfigPath parse(String path) {
    String name = path.substring(path.indexOf('/') + 1);
    if (path.startsWith("topics/")) {
      return new ConfigPath(Kind.TOPIC, name);
    } else if (path.startsWith("brokers/")) {
      return new ConfigPath(Kind.BROKER, name);
    }
    return path.startsWith("users/") && name.indexOf('/') < 0
        ? new ConfigPath(Kind.USER, ConfigEntityNameSanitizer.desanitizeQuotaEntity(name))
        : new ConfigPath(Kind.OTHER, path);
  }
}
