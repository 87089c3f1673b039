package io.castellan.server.config;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides from a broker's config whether it has tiered storage. The built-in stores take the class
 * names and keys of Aiven's plug-in. With any other plug-in the broker still starts, so that it can
 * serve the topics that are not tiered.
 */
public final class TieredStorageSettings {
  public static final String SYSTEM_KEY = "remote.log.storage.system.enable";

  private static final String PLUGIN = "io.aiven.kafka.tieredstorage.";
  private static final String MANAGER = PLUGIN + "RemoteStorageManager";
  private static final Set<String> FOREIGN_BACKENDS =
      Set.of(PLUGIN + "storage.gcs.GcsStorage", PLUGIN + "storage.azure.AzureBlobStorage");
  private static final String MANAGER_KEY = "remote.log.storage.manager.class.name";
  private static final String METADATA_KEY = "remote.log.metadata.manager.class.name";
  private static final String STORAGE_PREFIX_KEY = "remote.log.storage.manager.impl.prefix";
  private static final String METADATA_PREFIX_KEY = "remote.log.metadata.manager.impl.prefix";

  private TieredStorageSettings() {}

  public static boolean isOn(Settings broker) {
    return broker.getBoolean(SYSTEM_KEY) && reasonOff(broker) == null;
  }

  /** Returns why the broker has no tiered storage, with the remedy, or null if it has. */
  public static @Nullable String reasonOff(Settings broker) {
    if (!broker.getBoolean(SYSTEM_KEY)) {
      return SYSTEM_KEY + " is false";
    }
    String manager = broker.getString(MANAGER_KEY);
    if (!MANAGER.equals(manager)) {
      return MANAGER_KEY
          + (manager == null ? " is not set" : " names the plug-in " + manager)
          + ", and Castellan has only "
          + MANAGER;
    }
    if (hasCustomMetadataManager(broker)) {
      return METADATA_KEY + " names a plug-in, and Castellan has only the default";
    }
    Map<String, String> keys = storageKeys(broker);
    if (keys.getOrDefault("segment.format", "").trim().equalsIgnoreCase("iceberg")) {
      return "Castellan cannot read segments that are stored as Iceberg tables";
    }
    String backend = keys.getOrDefault("storage.backend.class", "").trim();
    return FOREIGN_BACKENDS.contains(backend)
        ? "Castellan has the S3 and file-system backends, but not " + backend
        : null;
  }

  public static boolean hasCustomMetadataManager(Settings broker) {
    return !broker.getText(METADATA_KEY).endsWith(".TopicBasedRemoteLogMetadataManager");
  }

  /** Returns the {@code rsm.config.*} keys without that prefix. */
  public static Map<String, String> storageKeys(Settings broker) {
    String prefix = storagePrefix(broker);
    Map<String, String> keys = new TreeMap<>();
    broker
        .originals()
        .forEach((name, value) -> {
          if (name.startsWith(prefix)) {
            keys.put(name.substring(prefix.length()), value);
          }
        });
    return keys;
  }

  public static String storagePrefix(Settings broker) {
    return broker.getText(STORAGE_PREFIX_KEY);
  }

  /** Returns whether a key belongs to the store or to the metadata manager. */
  static boolean isPluginKey(Settings broker, String name) {
    return name.startsWith(storagePrefix(broker))
        || name.startsWith(broker.getText(METADATA_PREFIX_KEY));
  }
}
