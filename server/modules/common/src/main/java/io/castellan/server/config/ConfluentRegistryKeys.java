package io.castellan.server.config;

import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the config of Confluent's Schema Registry into the broker's keys. A key that would
 * restrict access and has no counterpart is an error, and any other such key a warning.
 */
public final class ConfluentRegistryKeys {
  /**
   * The value of a broker's key.
   *
   * @param source the line or the variable that it comes from
   */
  public record Value(String text, String source) {}

  private static final String PREFIX = SchemaRegistryConfig.PREFIX;
  private static final String TLS_PREFIX =
      Settings.LISTENER_PREFIX + SchemaRegistryConfig.LISTENER_NAME + ".";
  private static final String CLIENT_AUTH = TLS_PREFIX + "ssl.client.auth";
  private static final Pattern URL = Pattern.compile("(\\w+)://([^/]*:\\d+)/?");

  /** In the file that Confluent ships. Everyone knows it, so it protects nothing. */
  private static final String SHIPPED_SECRET =
      "[\"']?REPLACE_ME_WITH_HIGH_ENTROPY_STRING[\"']?(\\s+#.*)?";

  /** Our key and Confluent's. Of two for one of ours the first wins, as it does there. */
  private static final List<Map.Entry<String, String>> RENAMED =
      List.of(
          Map.entry("topic", "kafkastore.topic"),
          Map.entry("group.id", "schema.registry.group.id"),
          Map.entry("compatibility.level", "avro.compatibility.level"),
          Map.entry("compatibility.level", "schema.compatibility.level"),
          Map.entry("validate.fields", "schema.validate.fields"),
          Map.entry("validate.new.schemas", "schema.validate.new.schemas"),
          Map.entry("mode.mutability", "mode.mutability"),
          Map.entry("cors.origins", "access.control.allow.origin"),
          Map.entry("cors.methods", "access.control.allow.methods"));

  private static final Pattern TLS_KEYS =
      Pattern.compile(
          "ssl\\.((key|trust)store\\.(location|password|type)|key\\.password|enabled\\.protocols"
              + "|cipher\\.suites|protocol|provider|(key|trust)manager\\.algorithm)");

  /** The keys by which a separate process finds the brokers and its peers. */
  private static final Pattern NEEDLESS =
      Pattern.compile(
          "kafkastore\\.(?!topic\\.).+|kafkagroup\\..+|host\\.name|debug|(leader|master)\\.eligibility|(schema\\.registry\\.)?inter\\.instance\\..+"
              + "|config\\.providers.*|authentication\\.(realm|roles|skip\\.paths)");

  private static final Pattern ACCESS_CONTROL =
      Pattern.compile(
          "authentication\\.method|(schema\\.registry\\.)?resource\\.extension\\.class(es)?"
              + "|rest\\.servlet\\.initializor\\.classes|oauthbearer\\..+|public\\.key\\.path"
              + "|confluent\\.(schema\\.registry\\.(auth\\.mechanism|authorizer\\.class)|metadata\\..+)|auth\\.ssl\\..+|ssl\\.spire\\..+");

  /** The values of those keys that restrict nothing. These extensions only add rules and routes. */
  private static final Pattern UNRESTRICTED =
      Pattern.compile(
          "(?i:none|false)|([\\w.]+\\.(RuleSet|DekRegistry|SchemaExporter)ResourceExtension[\\s,]*+)++");

  /** The defaults of those keys, as whole lines. Tools that generate the file write them out. */
  private static final Pattern DEFAULTS =
      Pattern.compile(
          "auth\\.ssl\\.principal\\.mapping\\.rules=DEFAULT,?|confluent\\.schema\\.registry\\.auth\\.mechanism=(?i:SSL)");

  /**
   * Those of the keys that only tune a mechanism which another key turns on. Most have defaults.
   */
  private static final Pattern TUNING =
      Pattern.compile(
          ".+\\.(ms|seconds|claim\\.name|credentials\\.(provider|source)|socket\\.path)"
              + "|confluent\\.metadata\\.(ssl\\..+|sasl\\..+|security\\.protocol)");

  private final Map<String, String> unread = new TreeMap<>();
  private final Map<String, Value> translated = new TreeMap<>();
  private final UnaryOperator<String> sourceOf;
  private final Consumer<String> warn;

  private ConfluentRegistryKeys(
      Map<String, String> keys, UnaryOperator<String> sourceOf, Consumer<String> warn) {
    this.sourceOf = sourceOf;
    this.warn = warn;
    keys.forEach(
        (key, value) -> unread.put(key, key.endsWith(".password") ? value : value.strip()));
    unread.values().removeIf(String::isEmpty);
  }

  /**
   * Returns a broker's keys with those of the schema-registry.properties that they name. Its own
   * keys win.
   *
   * @throws ConfigException naming the file and the line
   */
  static Map<String, String> withFile(Map<String, String> broker, Consumer<String> warn) {
    Path path = Path.of(broker.getOrDefault(SchemaRegistryConfig.FILE, "").strip());
    Map<String, String> merged = new TreeMap<>(broker);
    read(path, warn, (keys, sourceOf) -> translate(keys, sourceOf, broker, warn))
        .forEach((key, value) -> merged.put(key, value.text()));
    return merged;
  }

  /** Gives a parser the keys of a file, and what names the line of each. */
  static <T> T read(
      Path path,
      Consumer<String> warn,
      BiFunction<Map<String, String>, UnaryOperator<String>, T> parser) {
    ConfigFile file = ConfigFile.ofRegistry(path);
    file.warnings("Confluent's Schema Registry").forEach(warn);
    Map<String, String> keys;
    try {
      keys = ConfigProviderResolver.resolve(file.values(), System.getenv());
    } catch (ConfigException e) {
      throw e.withMessage(path + ": " + e.getMessage());
    }
    return parser.apply(keys, key -> path + ": " + file.describeLocation(key));
  }

  /**
   * Returns the broker's keys for a registry's, apart from those that the broker already has.
   *
   * @param sourceOf returns the line or the variable that has set a key
   * @throws ConfigException naming that source
   */
  public static Map<String, Value> translate(
      Map<String, String> keys,
      UnaryOperator<String> sourceOf,
      Map<String, String> broker,
      Consumer<String> warn) {
    ConfluentRegistryKeys translator = new ConfluentRegistryKeys(keys, sourceOf, warn);
    translator.readListeners(broker.getOrDefault(SchemaRegistryConfig.LISTENER, ""));
    RENAMED.forEach(names -> translator.rename(names.getValue(), PREFIX + names.getKey()));
    translator.readRest();
    translator.yieldTo(broker);
    return translator.translated;
  }

  /** Without a listener here, the TLS keys apply to the one that the broker's keys give. */
  private void readListeners(String brokersOwn) {
    if (!brokersOwn.isBlank() && !unread.containsKey("listeners") && !unread.containsKey("port")) {
      if (brokersOwn.contains("https://")) {
        readTlsKeys("");
      }
      return;
    }
    String key =
        unread.containsKey("listeners") || !unread.containsKey("port") ? "listeners" : "port";
    Map<String, String> protocols = new HashMap<>(Map.of("http", "http", "https", "https"));
    for (String pair :
        SchemaRegistryConfig.urls(take("listener.protocol.map", "").toLowerCase(Locale.ROOT))) {
      protocols.put(pair.replaceFirst(":.*", ""), pair.replaceFirst(".*:", ""));
    }
    List<String> urls = new ArrayList<>();
    Set<String> secure = new TreeSet<>();
    for (String url :
        SchemaRegistryConfig.urls(
            take("listeners", "http://0.0.0.0:" + take("port", "8081")).replaceFirst(",$", ""))) {
      Matcher parts = URL.matcher(url);
      String name = parts.matches() ? parts.group(1).toLowerCase(Locale.ROOT) : "";
      String protocol = protocols.getOrDefault(name, "");
      if (!protocol.matches("https?")) {
        throw new ConfigException(
            sourceOf.apply(key)
                + ": "
                + url
                + " is not a listener. Use http://HOST:PORT or https://HOST:PORT");
      } else if (protocol.equals("https")) {
        secure.add(name);
      }
      String address = parts.group(2);
      ConsoleConfig.parseAddress(sourceOf.apply(key), address.replaceFirst(".*:", ":"), 8081);
      urls.add(protocol + "://" + address);
    }
    put(SchemaRegistryConfig.LISTENER, String.join(",", urls), key);
    if (!secure.isEmpty()) {
      readTls(secure, key);
    }
  }

  private void readTls(Set<String> listeners, String listenersKey) {
    for (String listener : listeners) {
      String prefix = Settings.LISTENER_PREFIX + listener + ".";
      for (String key : unread.keySet()) {
        if (listeners.size() > 1 && key.startsWith(prefix)) {
          throw new ConfigException(
              sourceOf.apply(key)
                  + ": the registry's HTTPS listeners share one TLS config. Use the ssl. keys without a prefix");
        }
      }
      readTlsKeys(prefix);
    }
    readTlsKeys("");
    // What the file leaves out must not come from the broker's own key store and client settings.
    put(CLIENT_AUTH, "none", listenersKey);
    Value password = translated.get(TLS_PREFIX + "ssl.keystore.password");
    if (password != null) {
      translated.putIfAbsent(TLS_PREFIX + "ssl.key.password", password);
    }
    for (String store : List.of("ssl.keystore", "ssl.truststore")) {
      if (translated.containsKey(TLS_PREFIX + store + ".location")) {
        put(TLS_PREFIX + store + ".type", "JKS", store + ".location");
      }
    }
  }

  private void readTlsKeys(String prefix) {
    for (String key : List.copyOf(unread.keySet())) {
      if (key.startsWith(prefix) && TLS_KEYS.matcher(key.substring(prefix.length())).matches()) {
        put(TLS_PREFIX + key.substring(prefix.length()), take(key, ""), key);
      }
    }
    for (String key : List.of(prefix + "ssl.client.authentication", prefix + "ssl.client.auth")) {
      String value = unread.remove(key);
      if (value != null) {
        String mode = value.toLowerCase(Locale.ROOT);
        put(
            CLIENT_AUTH,
            mode.equals("true") ? "required" : mode.equals("false") ? "none" : mode,
            key);
      }
    }
  }

  private void rename(String key, String brokerKey) {
    String value = unread.remove(key);
    if (value == null) {
      return;
    }
    Value earlier = translated.get(brokerKey);
    if (earlier != null && !earlier.text().equalsIgnoreCase(value)) {
      warn.accept(sourceOf.apply(key) + ": ignored, because " + earlier.source() + " overrides it");
    }
    put(brokerKey, value, key);
  }

  private void readRest() {
    List<String> ignored = new ArrayList<>();
    unread.forEach((key, value) -> {
      if (key.startsWith("metadata.encoder.") && value.matches(SHIPPED_SECRET)) {
        ignored.add(sourceOf.apply(key));
      } else if (key.startsWith("metadata.encoder.") && key.endsWith("secret")) {
        throw new ConfigException(
            sourceOf.apply(key)
                + ": the registry cannot encrypt metadata, and would store sensitive properties as plain text. If no schema has any, remove this setting");
      } else if (restrictsAccess(key, value)) {
        throw new ConfigException(
            sourceOf.apply(key)
                + ": this access control is not supported, and the registry would run without it. In a broker, the registry checks the"
                + " users and ACLs of Kafka. First add its users to an advertised SASL listener, which Kafka's clients need"
                + " not use, and then remove this setting (docs/guide/schemas.md#replacing-basic-authentication)."
                + " A standalone registry has only BASIC and client certificates");
      } else if (key.endsWith(".eligibility") && !value.equalsIgnoreCase("true")) {
        throw new ConfigException(
            sourceOf.apply(key)
                + ": every node of this registry writes, so a mirrored topic would get ids that its source also uses. Unless the topic is a mirror, remove this setting");
      } else if (key.matches("ssl\\.client\\.auth(entication)?")
          && value.matches("(?i)required|true")) {
        throw new ConfigException(
            sourceOf.apply(key)
                + ": client certificates need an https:// listener. Add one, or remove this setting");
      } else if (!NEEDLESS.matcher(key).matches()
          && !value.equalsIgnoreCase("none")
          && !isDefault(key, value)) {
        ignored.add(sourceOf.apply(key));
      }
    });
    if (!ignored.isEmpty()) {
      warn.accept(String.join(", ", ignored) + ": without effect on this schema registry");
    }
  }

  private static boolean restrictsAccess(String key, String value) {
    return ACCESS_CONTROL.matcher(key).matches()
        && !TUNING.matcher(key).matches()
        && !UNRESTRICTED.matcher(value).matches()
        && !isDefault(key, value);
  }

  private static boolean isDefault(String key, String value) {
    return DEFAULTS.matcher(key + "=" + value).matches();
  }

  /** The broker's own keys win, but may not turn off TLS or client certificates. */
  private void yieldTo(Map<String, String> broker) {
    for (String key : List.copyOf(translated.keySet())) {
      String own = broker.getOrDefault(key, "").strip();
      Value value = own.isEmpty() ? null : translated.remove(key);
      if (value == null || own.equalsIgnoreCase(value.text())) {
        continue;
      }
      boolean weakens =
          key.equals(CLIENT_AUTH)
              ? value.text().equals("required")
              : key.equals(SchemaRegistryConfig.LISTENER)
                  && isAllHttps(value.text())
                  && !isAllHttps(own);
      if (weakens) {
        throw new ConfigException(
            value.source()
                + ": "
                + key
                + "="
                + own
                + " would turn this protection off. Remove one of them");
      }
      warn.accept(value.source() + ": ignored, because " + key + " is set");
    }
  }

  private static boolean isAllHttps(String listeners) {
    return SchemaRegistryConfig.urls(listeners).stream()
        .allMatch(url -> url.startsWith("https://"));
  }

  private String take(String key, String otherwise) {
    String value = unread.remove(key);
    return value == null ? otherwise : value;
  }

  /** Checks a value, and sets a key that has none yet. */
  private void put(String brokerKey, String value, String key) {
    try {
      ConfigTable.broker().get(Settings.withoutListener(brokerKey)).parse(value);
    } catch (ConfigException e) {
      throw e.withMessage(sourceOf.apply(key) + ": " + e.getMessage());
    }
    translated.putIfAbsent(brokerKey, new Value(value, sourceOf.apply(key)));
  }
}
