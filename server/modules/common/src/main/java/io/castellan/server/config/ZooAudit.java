package io.castellan.server.config;

/**
 * The audit log config (ZOOKEEPER-1260).
 *
 * @param enabled whether the audit log is written
 */
public record ZooAudit(boolean enabled) {
  private static final String CLASS = "zookeeper.audit.impl.class";
  private static final String LOGGER = "org.apache.zookeeper.audit.Slf4jAuditLogger";

  static ZooAudit of(Settings settings) {
    boolean enabled = settings.getBoolean("zookeeper.audit.enable");
    String name = settings.getString(CLASS);
    if (enabled && name != null && !name.isEmpty() && !name.equals(LOGGER)) {
      throw new ConfigException(
          CLASS
              + ": "
              + name
              + " is not supported. Castellan cannot load Apache ZooKeeper plugins; use "
              + LOGGER
              + " or remove the key");
    }
    return new ZooAudit(enabled);
  }
}
