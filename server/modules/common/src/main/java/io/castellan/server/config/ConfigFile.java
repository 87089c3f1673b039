package io.castellan.server.config;

import io.castellan.server.config.LenientPropertiesParser.Entry;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed config file (zoo.cfg, its dynamic config file, server.properties or client properties)
 * and the warnings about it.
 *
 * <p>The file is parsed twice. {@link LenientPropertiesParser} gives the values that the operator
 * intended, for example without trailing comments. A strict parser gives the literal values, which
 * Apache Kafka and Apache ZooKeeper would use. {@link ApacheValueFallback} keeps a literal value if
 * existing data depends on it.
 */
final class ConfigFile {
  private static final int MAX_HINTS = 3;
  private static final String RELATIVE_PATHS_KEY = "castellan.paths.relative.to.config";

  private final Path path;
  private final ConfigFileCharsetDecoder text;
  private final List<Entry> entries;
  private final Map<String, Entry> byKey = new LinkedHashMap<>();
  private final Map<String, String> values = new TreeMap<>();
  private final Map<String, String> literal;

  /** The warnings about config values, at most one per config key. */
  private final Map<String, String> valueWarnings = new LinkedHashMap<>();

  private final List<String> otherWarnings = new ArrayList<>();
  private boolean usesLiteralValue;

  private ConfigFile(Path path, Function<String, ValueCleanupRules> syntaxOfKey) {
    this.path = path;
    this.text = ConfigFileCharsetDecoder.read(path);
    try {
      this.entries = LenientPropertiesParser.parse(text, syntaxOfKey);
    } catch (ConfigException e) {
      throw new ConfigException(path + ": " + e.getMessage());
    }
    this.literal = StrictPropertiesParser.parseOrEmpty(text.bytes());
    for (Entry entry : entries) {
      values.put(entry.key(), entry.value());
      Entry earlier = byKey.put(entry.key(), entry);
      if (earlier != null) {
        otherWarnings.add(
            "%s: %s is a duplicate key, also set in line %d. The last value is used; remove one"
                .formatted(path, entry, earlier.line()));
      }
    }
    for (Entry entry : byKey.values()) {
      if (entry.syntax().isPath()) {
        checkPath(entry);
      } else if (entry.syntax() == ValueCleanupRules.FREE_TEXT && entry.value().contains(" # ")) {
        warn(
            entry.key(),
            "is free text, so \" # \" and what follows are part of the value. If that is a comment,"
                + " move it to a line of its own");
      }
    }
  }

  /**
   * Reads a zoo.cfg or its dynamic file.
   *
   * @throws ConfigException naming the file
   */
  static ConfigFile ofZooKeeper(Path file) {
    return new ConfigFile(file, ValueCleanupRules::ofZooKeeper);
  }

  /**
   * Reads a server.properties or the properties of a client.
   *
   * @throws ConfigException naming the file
   */
  static ConfigFile ofKafka(Path file) {
    ConfigFile config = new ConfigFile(file, ValueCleanupRules::ofKafka);
    if (Boolean.parseBoolean(config.values.getOrDefault(RELATIVE_PATHS_KEY, "").strip())) {
      config.values.replaceAll(config::besideFile);
      config.literal.replaceAll(config::besideFile);
    }
    return config;
  }

  /** Resolves the relative paths in a key's value against the directory of this file. */
  private String besideFile(String key, String value) {
    ValueCleanupRules syntax = ValueCleanupRules.ofKafka(key);
    boolean isPath =
        syntax.isPath()
            || key.matches("castellan\\.console\\..*(\\.location|\\.dir|command\\.config)");
    if (!isPath) {
      return value;
    }
    String directory = String.valueOf(path.toAbsolutePath().getParent()).replaceFirst("/\\.$", "");
    boolean isList = syntax == ValueCleanupRules.PATH_LIST;
    List<String> paths = new ArrayList<>();
    for (String element : isList ? value.split(",", -1) : new String[] {value}) {
      String name = element.strip();
      boolean isRelative = !name.isEmpty() && !name.startsWith("/") && !name.startsWith("${");
      if (isRelative && isList && directory.contains(",")) {
        throw new ConfigException(
            key
                + ": "
                + directory
                + " contains a comma, which separates directories. Use a full path");
      }
      paths.add(isRelative ? directory + "/" + name : element);
    }
    return String.join(",", paths);
  }

  /** Reads a schema-registry.properties. */
  static ConfigFile ofRegistry(Path file) {
    return new ConfigFile(file, ValueCleanupRules::ofRegistry);
  }

  /** Returns the effective values by key. For a duplicate key, the last value wins. */
  Map<String, String> values() {
    return values;
  }

  /**
   * Returns the values as Apache Kafka or Apache ZooKeeper would parse them, or an empty map if
   * they could not parse the file at all.
   */
  Map<String, String> literal() {
    return literal;
  }

  /**
   * Applies a command-line override to both parsed versions of the file: the lenient one and the
   * strict one that matches Apache Kafka.
   */
  void override(String key, String value) {
    values.put(key, value);
    literal.put(key, value);
    byKey.remove(key);
    valueWarnings.remove(key);
  }

  /**
   * Switches a config key from the value that Castellan parsed to the value that Apache Kafka or
   * Apache ZooKeeper would parse. Unsets the key if Apache's parser would not find it in the file.
   */
  void useLiteral(String key) {
    usesLiteralValue = true;
    values.compute(key, (name, intended) -> literal.get(key));
  }

  /**
   * Records a warning about a config key, replacing any earlier warning about that key. The given
   * text is prefixed with the file name, the line number and the key.
   */
  void warn(String key, String sentence) {
    valueWarnings.put(key, path + ": " + describeLocation(key) + " " + sentence);
  }

  /** Adds an already formatted warning about another file that this config file refers to. */
  void addWarning(String warning) {
    otherWarnings.add(warning);
  }

  /**
   * Returns a location such as {@code line 4: log.dirs}, or only the key if the file does not set
   * it.
   */
  String describeLocation(String key) {
    Entry entry = byKey.get(key);
    return entry == null ? key : entry.toString();
  }

  /** Returns the line number of each config key and the warnings about this config file. */
  ConfigFileDiagnostics diagnostics(String product, @Nullable String literalChroot) {
    Map<String, Integer> lines = new LinkedHashMap<>();
    byKey.forEach((key, entry) -> lines.put(key, entry.line()));
    return new ConfigFileDiagnostics(
        lines, warnings(product, literalChroot != null), literalChroot);
  }

  /** Returns one line per warning, each starting with its file name. */
  List<String> warnings(String product) {
    return warnings(product, false);
  }

  private List<String> warnings(String product, boolean chrootUndecided) {
    List<String> warnings = new ArrayList<>();
    List<String> differences = differences();
    if (!differences.isEmpty()) {
      // The warning asks the operator to fix lines that Apache Kafka or ZooKeeper would parse
      // differently. Such a fix could point the server away from its existing data. If that risk
      // exists, the warning tells the operator to read the other warnings first.
      boolean caution = usesLiteralValue || chrootUndecided;
      warnings.add(
          ConfigFileCharsetDecoder.differenceWarning(path, product, differences)
              + (caution ? ", but first read any further warning about these lines" : ""));
    }
    warnings.addAll(otherWarnings);
    warnings.addAll(valueWarnings.values());
    return warnings;
  }

  private List<String> differences() {
    List<String> differences = new ArrayList<>();
    String encoding = text.unsupportedEncoding();
    if (encoding != null) {
      differences.add("line 1: " + encoding);
    }
    for (Entry entry : byKey.values()) {
      if (!entry.extensions().isEmpty() && !entry.value().equals(literal.get(entry.key()))) {
        differences.add(entry + ": " + String.join(", ", entry.extensions()));
      }
    }
    return differences;
  }

  /**
   * Builds the startup error, which names the file and any misspelled keys that may be the cause.
   *
   * @param suggestKey returns the known key that an unknown key resembles, or null
   */
  ConfigException failure(String message, Function<String, @Nullable String> suggestKey) {
    ConfigFileDiagnostics diagnostics = diagnostics("", null);
    List<String> related = new ArrayList<>();
    List<String> others = new ArrayList<>();
    for (String key : byKey.keySet()) {
      String nearest = suggestKey.apply(key);
      if (nearest != null) {
        (message.contains(nearest) ? related : others).add(diagnostics.unknownKey(key, nearest));
      }
    }
    StringBuilder line = new StringBuilder(path + ": " + message);
    List<String> hints = related.isEmpty() ? others : related;
    hints.stream().limit(MAX_HINTS).forEach(hint -> line.append("; ").append(hint));
    return new ConfigException(line.toString());
  }

  /** Returns the file's text for the AdminServer, with passwords and other secrets hidden. */
  String textWithoutSecrets() {
    List<@Nullable String> lines = new ArrayList<>();
    text.lines().forEach(line -> lines.add(line.text()));
    for (Entry entry : entries) {
      if (entry.syntax() == ValueCleanupRules.SECRET
          && Patterns.SECRET.matcher(entry.key()).find()) {
        for (int line = entry.line(); line <= entry.lastLine(); line++) {
          lines.set(line - 1, line == entry.line() ? entry.key() + "=[hidden]" : null);
        }
      }
    }
    StringBuilder redacted = new StringBuilder();
    for (String line : lines) {
      if (line != null) {
        redacted.append(line).append('\n');
      }
    }
    return redacted.toString();
  }

  /**
   * Checks a config entry whose value is a file path. Apache Kafka or Apache ZooKeeper may parse
   * the path differently, for example by including a trailing comment. If the file exists only at
   * Apache's path, that path is used. Data directories are checked elsewhere.
   */
  private void checkPath(Entry entry) {
    String key = entry.key();
    String literalValue = literal.get(key);
    if (ApacheValueFallback.isDataDirectory(key) || exists(entry.value())) {
      return;
    }
    String ambiguity = ambiguity(key);
    if (literalValue != null && exists(literalValue)) {
      useLiteral(key);
      warn(key, "is taken literally, because a file of that name exists path=" + literalValue);
    } else if (ambiguity != null) {
      warn(key, ambiguity);
    }
  }

  /**
   * Returns a warning if the file path in this config key is probably a mistake, for example
   * because it contains a backslash. The warning says how to fix the path. Returns null otherwise.
   */
  @Nullable String ambiguity(String key) {
    Entry entry = byKey.get(key);
    if (entry == null) {
      return null;
    }
    String escaped = entry.escaped();
    for (int at = escaped.indexOf('\\'); at >= 0; at = escaped.indexOf('\\', at + 2)) {
      char next = at + 1 < escaped.length() ? escaped.charAt(at + 1) : '/';
      boolean windowsSeparator = next == '\\' && File.separatorChar == '\\';
      if (":=#! u".indexOf(next) < 0 && !windowsSeparator) {
        return "contains a backslash, which is an escape character in this file. Write the path"
            + " with /";
      }
    }
    if (entry.lastLine() > entry.line() && entry.value().contains("=")) {
      return "ends in a backslash, which joins the next line to the path. Remove the backslash";
    }
    for (String element : entry.value().split(",", -1)) {
      if (element.trim().startsWith("~")) {
        return "starts with ~, which is not expanded to a home directory. Write the full path";
      }
      if (LenientPropertiesParser.startsWithQuote(element.trim())) {
        return "has a quote that does not enclose the whole path. Remove the quotes";
      }
    }
    if (escaped.indexOf('$') < 0 && escaped.indexOf('%') < 0) {
      return null;
    }
    Matcher variable = Patterns.VARIABLE.matcher(entry.value());
    List<String> providers = List.of(values.getOrDefault("config.providers", "").split(","));
    while (variable.find()) {
      String provider = variable.group(1);
      if (providers.stream().noneMatch(name -> name.trim().equals(provider))) {
        return "contains the variable "
            + variable.group()
            + ", which is not expanded. Write the full path";
      }
    }
    return null;
  }

  private static boolean exists(String file) {
    try {
      return Files.exists(Path.of(file.trim()));
    } catch (InvalidPathException e) {
      return false;
    }
  }

  /**
   * Holds the regular expressions in a nested class, so that they are compiled only when a config
   * file needs them.
   */
  private static final class Patterns {
    static final Pattern SECRET = Pattern.compile("(?i)password$|superDigest$|webhook");

    /**
     * Matches text that looks like a variable reference. If the text could be a config provider
     * reference, capture group 1 is the provider's name.
     */
    static final Pattern VARIABLE =
        Pattern.compile("\\$\\{(?:([^}:]*):)?[^}]*}|\\$[A-Za-z_]\\w*|%[A-Za-z_]\\w+%");
  }
}
