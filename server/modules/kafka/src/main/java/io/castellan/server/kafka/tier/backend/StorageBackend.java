package io.castellan.server.kafka.tier.backend;

import io.castellan.server.config.ConfigException;
import io.castellan.server.objectstore.DirectoryStore;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.StoreConfig;
import io.castellan.server.objectstore.s3.S3Config;
import io.castellan.server.objectstore.s3.S3Store;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** A store whose config is valid. Nothing contacts it before its first call, so it may be down. */
public final class StorageBackend {
  private static final String S3 = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
  private static final String DIRECTORY =
      "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";

  private final Supplier<ObjectStore> store;
  private final List<String> ignoredKeys;

  private StorageBackend(Supplier<ObjectStore> store, StoreConfig config) {
    this.store = store;
    this.ignoredKeys = config.unused();
  }

  /**
   * Checks the {@code storage.*} keys.
   *
   * @param keys the broker's {@code rsm.config.*} keys without that prefix
   * @throws ConfigException if a value is missing, invalid or not supported
   */
  public static StorageBackend parse(Map<String, String> keys) {
    StoreConfig config = new StoreConfig(keys);
    String choices = S3 + " or " + DIRECTORY;
    String name = config.required("backend.class", choices);
    if (name.equals(DIRECTORY)) {
      Path root = config.path("root", "a directory that all brokers share");
      return new StorageBackend(() -> new DirectoryStore(root), config);
    }
    if (name.equals(S3)) {
      S3Config s3 = S3Config.parse(config);
      return new StorageBackend(() -> new S3Store(s3), config);
    }
    throw config.invalid(
        "backend.class",
        "Castellan has stores for S3 and for a directory, none for Google Cloud Storage or Azure,"
            + " and loads no plug-in. Use "
            + choices);
  }

  /** Returns a new store, which the caller closes. */
  public ObjectStore open() {
    return store.get();
  }

  /** Returns the {@code storage.*} keys that have no effect, without {@code rsm.config.}. */
  public List<String> ignoredKeys() {
    return ignoredKeys;
  }
}
