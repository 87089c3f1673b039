package io.castellan.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a client comes to a cluster, as the properties of stock's clients say it: {@code
 * security.protocol} and the keys {@code ssl.} and {@code sasl.} that it needs.
 *
 * @param tls null for plain connections
 * @param mechanism by which it proves who it is; null where nobody asks
 * @param jaas {@code sasl.jaas.config}; null where the JVM's own file counts; secret
 * @param kerberosService the first part of the brokers' Kerberos principals; empty for none
 */
public record ClientSecurity(
    @Nullable TlsSettings tls,
    @Nullable String mechanism,
    @Nullable String jaas,
    String kerberosService) {

  /** Plain connections of nobody in particular. */
  public static final ClientSecurity NONE = new ClientSecurity(null, null, null, "");

  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  /**
   * Reads a file such as stock's tools take by {@code --command-config}.
   *
   * @throws ConfigException in one line that names the file or the key
   */
  public static ClientSecurity read(Path file) {
    return read(file, warning -> {});
  }

  /** The same, with the warnings about how the file was read. */
  public static ClientSecurity read(Path file, Consumer<String> warnings) {
    ConfigFile source = ConfigFile.ofKafka(file);
    FileNotes notes = source.notes(BrokerConfig.PRODUCT, null);
    notes.warnings().forEach(warnings);
    for (String key : notes.lines().keySet()) {
      String lower = key.toLowerCase(Locale.ROOT);
      boolean security = Stream.of("security.", "ssl.", "sasl.").anyMatch(lower::startsWith);
      if (security && !key.equals(lower)) {
        warnings.accept(file + ": " + notes.unknownKey(key, lower));
      }
    }
    try {
      return of(ConfigProviders.resolve(source.values(), System.getenv()));
    } catch (ConfigException e) {
      throw new ConfigException(file + ": " + e.getMessage());
    }
  }

  static ClientSecurity of(Map<String, String> entries) {
    String protocol =
        entries.getOrDefault("security.protocol", "PLAINTEXT").trim().toUpperCase(Locale.ROOT);
    if (!PROTOCOLS.contains(protocol)) {
      throw new ConfigException(
          "security.protocol: " + protocol + " (expected: one of " + PROTOCOLS + ")");
    }
    // A broker's keys of these names are what a client's are, with the same types.
    Map<String, String> security = new TreeMap<>(entries);
    security.keySet().removeIf(key -> !key.startsWith("ssl.") && !key.startsWith("sasl."));
    ListenerKeys keys = new ListenerKeys(Settings.of(ConfigTable.broker(), security), "none");
    return new ClientSecurity(
        protocol.endsWith("SSL") ? KafkaTls.of(keys, protocol) : null,
        protocol.startsWith("SASL")
            ? entries.getOrDefault("sasl.mechanism", "GSSAPI").trim()
            : null,
        keys.text("sasl.jaas.config"),
        keys.textOrEmpty("sasl.kerberos.service.name"));
  }

  /** Everything but the secrets. */
  @Override
  public String toString() {
    return "ClientSecurity[" + tls + ", " + mechanism + "]";
  }
}
