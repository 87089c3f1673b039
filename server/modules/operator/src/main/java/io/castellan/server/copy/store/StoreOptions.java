package io.castellan.server.copy.store;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.objectstore.DirectoryStore;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.StoreConfig;
import io.castellan.server.objectstore.s3.S3Config;
import io.castellan.server.objectstore.s3.S3Store;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Opens the store that a command names. */
public final class StoreOptions {
  public static final String LOCATION = "DIRECTORY|s3://BUCKET/PREFIX";

  private static final Pattern S3 = Pattern.compile("s3://([\\w.-]+)(?:/+(.*?))?/*");

  @Option(
      names = "--store-config",
      paramLabel = "FILE",
      description =
          "For S3, the keys of tiered storage, such as s3.endpoint.url, with or without rsm.config.storage. (default: AWS's variables and profile)")
  @Nullable Path config;

  @Option(
      names = "--encryption-key",
      paramLabel = "FILE",
      description =
          "The RSA private key, in PEM, with which everything in the location is encrypted")
  @Nullable Path keyFile;

  public BackupStore open(String location, CopyContext context) {
    BackupCodec codec = keyFile == null ? BackupCodec.PLAIN : BackupCodec.encrypting(keyFile);
    Matcher url = S3.matcher(location);
    if (!url.matches()) {
      if (location.isBlank() || location.contains("://")) {
        throw new ConfigException(
            "A backup's location must be a directory, or s3://BUCKET/PREFIX without credentials");
      }
      return new BackupStore(
          context.resources().add(DirectoryStore.ownerOnly(Path.of(location))), "", codec);
    }
    Map<String, String> keys = new HashMap<>();
    if (config != null) {
      KafkaClientSecurityConfig.entries(config)
          .forEach((key, value) ->
              keys.put("storage." + key.replaceFirst("^(rsm\\.config\\.)?storage\\.", ""), value));
    }
    keys.put("storage.s3.bucket.name", url.group(1));
    StoreConfig settings = new StoreConfig(keys);
    ObjectStore store = context.resources().add(new S3Store(S3Config.forCommand(settings)));
    // A misspelled endpoint would send the backup to AWS.
    for (String key : settings.unused()) {
      if (key.matches("storage\\.(s3|aws)\\..*")) {
        throw new ConfigException(
            config + " has the unknown key " + key.substring(key.indexOf('.') + 1));
      }
    }
    String prefix = Objects.requireNonNullElse(url.group(2), "");
    return new BackupStore(store, prefix.isEmpty() ? "" : prefix + "/", codec);
  }
}
