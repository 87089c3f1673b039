package io.castellan.server.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads the keys of a server.properties into {@link Settings}. This step comes before the choice
 * between ZooKeeper mode and a KRaft-style config.
 */
public final class ServerPropertiesParser {
  private ServerPropertiesParser() {}

  /**
   * Reads a server.properties file and passes its keys to a parser.
   *
   * @param overrides {@code key=value} pairs that take precedence over the file
   * @throws ConfigException with a one-line message that names the file, also if the parser throws
   */
  public static <T> T load(Path file, List<String> overrides, Function<Settings, T> parser) {
    return load(file, PortOffset.NONE, overrides, parser);
  }

  /** The same, after moving the file's ports and directories. */
  public static <T> T load(
      Path file, PortOffset offset, List<String> overrides, Function<Settings, T> parser) {
    ConfigFile source = ConfigFile.ofKafka(file);
    offset.applyTo(source);
    Set<String> overridden = new HashSet<>();
    for (String override : overrides) {
      int equals = override.indexOf('=');
      if (equals <= 0) {
        throw new ConfigException("--override: " + override + " is not in the format key=value");
      }
      String key = override.substring(0, equals).trim();
      if (!overridden.add(key)) {
        source.addWarning("--override: " + key + " is given twice. The last value is used");
      }
      source.override(key, override.substring(equals + 1));
    }
    try {
      ApacheValueFallback.resolveBroker(source);
      SampleDataPaths.resolve(source, file, "log.dirs", "log.dir", "metadata.log.dir");
      Map<String, String> entries = resolve(source.values(), source::addWarning);
      return parser.apply(
          ofResolved(
              entries,
              source.diagnostics(BrokerConfig.PRODUCT, ApacheValueFallback.literalChroot(source))));
    } catch (ConfigException e) {
      throw source
          .failure(String.valueOf(e.getMessage()), KeyReport::suggestion)
          .forPlugin(e.pluginKey());
    } catch (InvalidPathException e) {
      throw new ConfigException(file + ": " + ConfigException.describe(e));
    }
  }

  /**
   * Resolves the config provider references in the entries and validates each value.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static Settings of(Map<String, String> entries) {
    List<String> warnings = new ArrayList<>();
    Map<String, String> resolved = resolve(entries, warnings::add);
    return ofResolved(resolved, new ConfigFileDiagnostics(Map.of(), List.copyOf(warnings), null));
  }

  private static Map<String, String> resolve(Map<String, String> entries, Consumer<String> warn) {
    Map<String, String> resolved = ConfigProviderResolver.resolve(entries, System.getenv());
    return resolved.getOrDefault(SchemaRegistryConfig.FILE, "").isBlank()
        ? resolved
        : ConfluentRegistryKeys.withFile(resolved, warn);
  }

  /**
   * Returns a config with the given entries in place of the original's. The original file's line
   * numbers and warnings are kept for diagnostics.
   */
  public static Settings withEntries(Settings original, Map<String, String> entries) {
    ConfigFileDiagnostics diagnostics = original.diagnostics();
    return ofResolved(
        entries, new ConfigFileDiagnostics(diagnostics.lines(), diagnostics.warnings(), null));
  }

  /** Returns whether the config is KRaft-style, which means that it sets {@code process.roles}. */
  public static boolean isKraftStyle(Settings settings) {
    return !settings.getList("process.roles").isEmpty();
  }

  private static Settings ofResolved(
      Map<String, String> entries, ConfigFileDiagnostics diagnostics) {
    if (entries.getOrDefault("process.roles", "").isBlank()) {
      return Settings.ofFile(ConfigTable.broker(), withBothIds(entries), diagnostics);
    }
    List<String> warnings = new ArrayList<>(diagnostics.warnings());
    Map<String, String> tolerated = Kafka4Keys.tolerate(entries, warnings::add);
    return Settings.ofFile(
        ConfigTable.broker(),
        withBothIds(tolerated),
        new ConfigFileDiagnostics(
            diagnostics.lines(), List.copyOf(warnings), diagnostics.literalChroot()));
  }

  /**
   * Copies broker.id to node.id or the reverse. They are synonyms, and Apache Kafka reports both
   * when one is set.
   */
  private static Map<String, String> withBothIds(Map<String, String> entries) {
    Map<String, String> all = new TreeMap<>(entries);
    String brokerId = entries.get("broker.id");
    String nodeId = entries.get("node.id");
    if (brokerId != null) {
      all.putIfAbsent("node.id", brokerId);
    } else if (nodeId != null) {
      all.put("broker.id", nodeId);
    }
    return all;
  }
}
