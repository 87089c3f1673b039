package io.castellan.server.amqp.config;

import io.castellan.server.config.ConfigException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The keys of all files and variables, and the warnings about them. It remembers which keys were
 * asked for, so the supported keys need no list of their own.
 */
final class AmqpSettings {
  private final Map<String, Setting> byKey = new LinkedHashMap<>();
  private final Set<String> known = new HashSet<>();
  private final Set<Setting> translated = new HashSet<>();
  private final Map<String, ErlangTerm> terms = new HashMap<>();
  private final Map<String, ConfigException> pluginErrors = new HashMap<>();
  private final List<Path> files = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  /** Sets a key. As in RabbitMQ, the last value wins. */
  void put(Setting setting) {
    byKey.put(setting.key(), setting);
  }

  /** Sets a key that comes from Erlang terms, where RabbitMQ accepts any name. */
  void putTranslated(Setting setting) {
    put(setting);
    translated.add(setting);
  }

  /** Returns the Erlang parameters that have no keys, by {@code application:name}. */
  Map<String, ErlangTerm> terms() {
    return terms;
  }

  /** Returns the errors in Erlang terms that matter only once their plug-in is enabled. */
  Map<String, ConfigException> pluginErrors() {
    return pluginErrors;
  }

  boolean isTranslated(Setting setting) {
    return translated.contains(setting);
  }

  /** Removes a key and those below it. */
  void remove(String key) {
    byKey.keySet().removeIf(other -> other.equals(key) || other.startsWith(key + "."));
  }

  void addFile(Path file) {
    files.add(file.toAbsolutePath());
  }

  List<Path> files() {
    return List.copyOf(files);
  }

  /** Returns the setting of the first of these synonyms that is set. */
  Optional<Setting> get(String... keys) {
    Setting found = null;
    for (String key : keys) {
      known.add(key);
      found = found == null ? byKey.get(key) : found;
    }
    return Optional.ofNullable(found);
  }

  /** Returns the settings {@code prefix.NAME} by name, in the order of the files. */
  Map<String, Setting> below(String prefix) {
    known.add(prefix + ".1");
    Map<String, Setting> found = new LinkedHashMap<>();
    for (Setting setting : byKey.values()) {
      if (setting.key().startsWith(prefix + ".")) {
        known.add(setting.key());
        found.put(setting.key().substring(prefix.length() + 1), setting);
      }
    }
    return found;
  }

  boolean isNone(String key) {
    return get(key).map(setting -> setting.oneOf(List.of("none"))).isPresent();
  }

  boolean flag(String key, boolean fallback) {
    return get(key).map(Setting::flag).orElse(fallback);
  }

  int number(String key, int fallback, int min, int max) {
    return get(key).map(setting -> (int) setting.number(min, max)).orElse(fallback);
  }

  /** Like {@link #number}, for a limit that RabbitMQ accepts beyond what can have an effect. */
  int capped(String key, int fallback, int min, int max) {
    return get(key).map(s -> (int) Math.min(max, s.number(min, Long.MAX_VALUE))).orElse(fallback);
  }

  String choice(String key, List<String> defaultFirst) {
    return get(key).map(setting -> setting.oneOf(defaultFirst)).orElse(defaultFirst.get(0));
  }

  /** Returns a name or password as RabbitMQ reads it: double quotes are a part of it. */
  String text(String key, String fallback) {
    Setting setting = get(key).orElse(null);
    if (setting == null) {
      return fallback;
    }
    if (setting.value().startsWith("encrypted:")) {
      throw setting.error("is encrypted, which is not supported. Use $(VARIABLE) or $(<FILE)");
    }
    if (!setting.value().equals(setting.unquoted())) {
      warn(
          setting.describe(
              "includes its double quotes, as in RabbitMQ. To quote a value, use single quotes"));
    }
    return setting.value();
  }

  void warn(String warning) {
    warnings.add(warning);
  }

  List<String> warnings() {
    return List.copyOf(warnings);
  }

  Set<String> knownKeys() {
    return known;
  }

  List<Setting> unread() {
    return byKey.values().stream().filter(setting -> !known.contains(setting.key())).toList();
  }
}
