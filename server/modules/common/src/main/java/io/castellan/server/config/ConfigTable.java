package io.castellan.server.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A table of config key definitions, read from a text resource next to this class. Each line
 * defines one key, with fields separated by {@code " | "}. Thread-safe.
 *
 * <p>To keep startup fast, each line is parsed on first use. Startup needs only a few keys, and
 * runs before the JIT has compiled the parser.
 */
public final class ConfigTable {
  private final RowParser rowParser;
  private final Map<String, String> lines;
  private final Map<String, ConfigKey> parsed = new ConcurrentHashMap<>();

  private ConfigTable(RowParser rowParser, Map<String, String> lines) {
    this.rowParser = rowParser;
    this.lines = lines;
  }

  /** Returns the keys of server.properties. */
  public static ConfigTable broker() {
    return BrokerHolder.TABLE;
  }

  /** Returns the topic config keys. */
  public static ConfigTable topic() {
    return TopicHolder.TABLE;
  }

  /** Returns the group config keys. */
  public static ConfigTable group() {
    return GroupHolder.TABLE;
  }

  /** Returns the keys of a client metrics subscription. */
  public static ConfigTable clientMetrics() {
    return ClientMetricsHolder.TABLE;
  }

  /** Returns the keys of zoo.cfg, and ZooKeeper's system properties under their full names. */
  public static ConfigTable zoo() {
    return ZooHolder.TABLE;
  }

  /** Returns the keys of the web console. */
  public static ConfigTable console() {
    return ConsoleHolder.TABLE;
  }

  /** Returns the definition of the config key with this name, or null if it is unknown. */
  public @Nullable ConfigKey find(String name) {
    String line = lines.get(name);
    return line == null ? null : parsed.computeIfAbsent(name, n -> rowParser.read(fields(line)));
  }

  /** Returns the definition of the config key with this name, which must exist. */
  public ConfigKey get(String name) {
    ConfigKey key = find(name);
    if (key == null) {
      throw new IllegalArgumentException("Unknown config key: " + name);
    }
    return key;
  }

  /** Returns the names of all config keys, in the order of the resource file that defines them. */
  public Collection<String> names() {
    return Collections.unmodifiableSet(lines.keySet());
  }

  /**
   * Returns the definitions of all config keys, in the order of the resource file that defines
   * them.
   */
  public List<ConfigKey> keys() {
    return lines.keySet().stream().map(this::get).toList();
  }

  /** Returns the known key that an unknown name is probably a misspelling of, or null. */
  public @Nullable String nearest(String unknown) {
    return ConfigNameTypoSuggester.nearest(unknown, lines.keySet());
  }

  // Each key table is loaded on first use, so a server that runs only ZooKeeper never loads the
  // broker's table.
  private static final class BrokerHolder {
    static final ConfigTable TABLE =
        load(
            "broker.keys",
            f -> key(f[0], f[1], f[2], f[3], f[4], "-", f[5], f[6], f.length > 7 ? f[7] : ""));
  }

  private static final class TopicHolder {
    static final ConfigTable TABLE = loadEntityTable("topic.keys");
  }

  private static final class GroupHolder {
    static final ConfigTable TABLE = loadEntityTable("group.keys");
  }

  private static final class ClientMetricsHolder {
    static final ConfigTable TABLE = loadEntityTable("client-metrics.keys");
  }

  private static ConfigTable loadEntityTable(String resource) {
    return load(resource, f -> key(f[0], f[1], f[2], "CLUSTER_WIDE", f[3], f[4], f[5], f[6], f[7]));
  }

  private static final class ZooHolder {
    static final ConfigTable TABLE = loadReadOnlyTable("zoo.keys");
  }

  private static final class ConsoleHolder {
    static final ConfigTable TABLE = loadReadOnlyTable("console.keys");
  }

  private static ConfigTable loadReadOnlyTable(String resource) {
    return load(
        resource,
        f -> key(f[0], f[1], f[2], "READ_ONLY", f[3], "-", "3.9", f[4], f.length > 5 ? f[5] : ""));
  }

  private interface RowParser {
    ConfigKey read(String[] fields);
  }

  private static ConfigTable load(String resource, RowParser rowParser) {
    Map<String, String> lines = new LinkedHashMap<>(1024);
    String text = readResource(resource);
    int end;
    for (int from = 0; from < text.length(); from = end + 1) {
      end = text.indexOf('\n', from);
      if (text.charAt(from) != '#') {
        String name = text.substring(from, text.indexOf(' ', from));
        if (lines.put(name, text.substring(from, end)) != null) {
          throw new IllegalStateException(resource + ": duplicate key " + name);
        }
      }
    }
    return new ConfigTable(rowParser, lines);
  }

  private static String readResource(String resource) {
    try (InputStream in = ConfigTable.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new IllegalStateException("Resource is missing from the class path: " + resource);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String[] fields(String line) {
    List<String> fields = new ArrayList<>(8);
    int from = 0;
    for (int bar = line.indexOf(" | "); bar >= 0; bar = line.indexOf(" | ", from)) {
      fields.add(line.substring(from, bar));
      from = bar + 3;
    }
    String last = line.substring(from);
    fields.add(last.endsWith(" |") ? last.substring(0, last.length() - 2) : last);
    return fields.toArray(new String[0]);
  }

  private static ConfigKey key(
      String name,
      String type,
      String defaultText,
      String scope,
      String allowed,
      String inherits,
      String releaseLine,
      String effect,
      String description) {
    KeyEffect keyEffect = KeyEffect.valueOf(effect);
    return new ConfigKey(
        name,
        ValueType.valueOf(type),
        defaultText.equals("null") ? null : defaultText.equals("\"\"") ? "" : defaultText,
        KeyScope.valueOf(scope),
        Allowed.parse(allowed),
        inherits.equals("-") ? List.of() : List.of(inherits.split(",", -1)),
        releaseLine,
        keyEffect,
        description.isEmpty()
            ? "No effect in Castellan: " + keyEffect.reason() + "."
            : description);
  }
}
