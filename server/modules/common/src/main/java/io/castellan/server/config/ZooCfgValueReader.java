package io.castellan.server.config;

import java.nio.file.Path;
import java.util.Map;

/** Reads single values from a zoo.cfg or its dynamic file, as the server would interpret them. */
public final class ZooCfgValueReader {
  private ZooCfgValueReader() {}

  /**
   * Returns one value from a zoo.cfg, or an empty string if it is not set. The rest of the file
   * need not be a valid config.
   *
   * @param key a key, a prefix followed by {@code *} to match any key with that prefix, or {@code
   *     myid}
   * @throws ConfigException with a one-line message that names the file
   */
  public static String read(Path file, String key) {
    ConfigFile source = ConfigFile.ofZooKeeper(file);
    try {
      ApacheValueFallback.resolveZooKeeper(source);
      SampleDataPaths.resolve(source, file, "dataDir", "dataLogDir");
    } catch (ConfigException e) {
      throw new ConfigException(file + ": " + e.getMessage());
    }
    Map<String, String> values = source.values();
    if (key.equals("myid")) {
      return MyIdFile.text(Path.of(values.getOrDefault("dataDir", "").trim()));
    }
    if (!key.endsWith("*")) {
      return values.getOrDefault(key, "").trim();
    }
    String prefix = key.substring(0, key.length() - 1);
    return values.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(prefix))
        .map(entry -> entry.getValue().trim())
        .findFirst()
        .orElse("");
  }
}
