package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The config of one server, with the environment variable that set each key, so that logs and
 * errors can name that variable. Values are not parsed as lines of a file, so a line break in a
 * value cannot inject another key.
 */
public final class OriginTrackedProperties {
  private static final String DEFAULT = "default";
  private static final String ZOOKEEPER_PREFIX = "zookeeper.";
  private static final Pattern SECRET_KEY =
      Pattern.compile("(?i)password|secret|superDigest|jaas|\\.token$|\\.users$(?<!super\\.users)");

  /** The possible sources of a config value, from the lowest precedence to the highest. */
  private enum Precedence {
    DEFAULT,
    FILE,
    VARIABLE,
    COMMAND_LINE
  }

  private record Entry(String value, String source, Precedence precedence) {}

  private final ConfigTable table;
  private final Map<String, Entry> entries = new TreeMap<>();
  private final Map<String, Entry> fallbacks = new TreeMap<>();

  OriginTrackedProperties(ConfigTable table) {
    this.table = table;
  }

  /**
   * Sets a config key from an environment variable. Does nothing if the value is null.
   *
   * @throws ConfigException if another variable has given the key a different value
   */
  void set(String key, @Nullable String value, String variable) {
    if (value == null) {
      return;
    }
    Entry earlier = entries.get(key);
    if (earlier != null
        && earlier.precedence == Precedence.VARIABLE
        && !earlier.source.equals(variable)
        && !earlier.value.equals(value)) {
      throw new ConfigException(
          "%s and %s set %s to different values. Remove one of them"
              .formatted(earlier.source, variable, key));
    }
    if (earlier == null || earlier.precedence != Precedence.COMMAND_LINE) {
      entries.put(key, new Entry(value, variable, Precedence.VARIABLE));
    }
  }

  /**
   * Sets a config key to a value derived from an environment variable, unless the key is already
   * set.
   */
  void derive(String key, @Nullable String value, String source) {
    if (value != null) {
      entries.putIfAbsent(key, new Entry(value, source, Precedence.DEFAULT));
    }
  }

  /** Records what the original image would give a key store's key instead of its current value. */
  void setFallback(String key, String value, String source) {
    fallbacks.put(key, new Entry(value, source, Precedence.VARIABLE));
  }

  /**
   * Switches the key stores to the locations and passwords that the original image would use. Only
   * opening a store shows which reading is meant.
   *
   * @return whether any value has changed
   */
  public boolean useStoreFallbacks() {
    Map<String, String> before = values();
    entries.replaceAll((key, entry) -> {
      if (entry.precedence == Precedence.COMMAND_LINE) {
        return entry;
      }
      Entry other = fallbacks.getOrDefault(key, entry);
      return other.precedence != Precedence.FILE && key.matches(".*ssl\\..*\\.password")
          ? new Entry(PropertiesEscapes.unescape(other.value), other.source, other.precedence)
          : other;
    });
    return !before.equals(values());
  }

  void setDefault(String key, String value) {
    derive(key, value, DEFAULT);
  }

  void override(String key, String value) {
    entries.put(key, new Entry(value, "--override", Precedence.COMMAND_LINE));
  }

  /**
   * Replaces the value of a config key if the key is set. The key's recorded origin, such as an
   * environment variable, stays the same.
   */
  void replace(String key, String value) {
    entries.computeIfPresent(key, (name, old) -> new Entry(value, old.source, old.precedence));
  }

  void remove(String key) {
    entries.remove(key);
  }

  /** Loads a properties file. Keys that are already set keep their values. */
  void addFile(Path file) {
    Properties properties = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      properties.load(in);
    } catch (IOException | IllegalArgumentException e) {
      throw new ConfigException(
          file + " cannot be read as a properties file (" + e + "). Correct it or do not mount it");
    }
    for (String key : properties.stringPropertyNames()) {
      entries.putIfAbsent(
          key, new Entry(properties.getProperty(key).trim(), file.toString(), Precedence.FILE));
    }
  }

  boolean has(String key) {
    return entries.containsKey(key);
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns the value of a key, or an empty string if it is not set. */
  String get(String key) {
    Entry entry = entries.get(key);
    return entry == null ? "" : entry.value;
  }

  /** Returns the variable or file that set a key. */
  String source(String key) {
    Entry entry = entries.get(key);
    return entry == null ? DEFAULT : entry.source;
  }

  /** Returns all config values by key, including secrets. */
  public Map<String, String> values() {
    Map<String, String> values = new TreeMap<>();
    entries.forEach((key, entry) -> values.put(key, entry.value));
    return values;
  }

  /** Returns the config, including secrets, as the ASCII text of a properties file. */
  public String toPropertiesText() {
    StringBuilder text = new StringBuilder();
    entries.forEach((key, entry) ->
        text.append(PropertiesEscapes.escape(key).replaceAll("[ :=]", "\\\\$0"))
            .append('=')
            .append(PropertiesEscapes.escape(entry.value))
            .append('\n'));
    return text.toString();
  }

  /** Returns one {@code key=value (source)} line per key, with secrets hidden. */
  public List<String> describe() {
    List<String> lines = new ArrayList<>();
    entries.forEach((key, entry) ->
        lines.add(
            key + "=" + (isSecret(key) ? "[hidden]" : entry.value) + " (" + entry.source + ")"));
    return lines;
  }

  /** Unknown keys count as secret, because they may be misspelled passwords. */
  private boolean isSecret(String key) {
    ConfigKey definition = table.find(Settings.withoutListener(key));
    if (definition == null) {
      definition = table.find(ZOOKEEPER_PREFIX + key);
    }
    if (definition == null) {
      return !key.matches(
          "(server|group|weight|authProvider)\\.\\w+|super\\.users|cluster\\.id"
              + "|allow\\.everyone\\.if\\.no\\.acl\\.found|castellan\\.console\\.listener");
    }
    return definition.isSensitive() || SECRET_KEY.matcher(key).find();
  }

  /**
   * Finds the config keys in an error message and returns the environment variables that set them,
   * in order of appearance.
   */
  public Set<String> sourcesMentionedIn(String message) {
    Set<String> sources = new LinkedHashSet<>();
    for (String word : EnvironmentVariables.split(message, "\\.?([^\\w.-]+|$)")) {
      String key = entries.containsKey(word) ? word : word.replaceFirst("^zookeeper\\.", "");
      if (entries.containsKey(key)) {
        sources.add(source(key));
      } else if (key.endsWith("tore")) {
        // The error names a prefix such as ssl.keystore, so report the variables that set its
        // location and password.
        sources.add(source(key + ".location"));
        sources.add(source(key + ".password"));
      }
    }
    sources.remove(DEFAULT);
    return sources;
  }
}
