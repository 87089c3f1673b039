package io.castellan.server.kafka.tier.metadata;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The listener and the credentials that {@code rlmm.config.*} gives a client of the metadata topic.
 */
public record MetadataLogin(String listener, KafkaClientSecurityConfig security) {
  private static final String LISTENER_KEY = "remote.log.metadata.manager.listener.name";
  private static final String PROTOCOL = "security.protocol";

  /**
   * Returns the login of the {@code producer} or the {@code consumer}, or null if it has no TLS or
   * SASL key. It then connects as the broker does to its peers.
   *
   * @throws ConfigException if a value is invalid
   */
  public static @Nullable MetadataLogin of(Settings settings, String role) {
    String prefix = MetadataConfig.of(settings).prefix();
    Map<String, String> keys = clientKeys(settings, role);
    try {
      ConnectionTimeouts.check(keys);
    } catch (ConfigException e) {
      throw new ConfigException(prefix + "*: " + e.getMessage());
    }
    if (keys.keySet().stream()
        .noneMatch(key -> key.startsWith("ssl.") || key.startsWith("sasl."))) {
      return null;
    }
    ListenerSettings listeners = ListenerSettings.addressesOf(settings);
    String listener = listener(settings, listeners, keys);
    String protocol = String.valueOf(listeners.protocols().get(listener));
    try {
      if (!keys.computeIfAbsent(PROTOCOL, key -> protocol).trim().equalsIgnoreCase(protocol)) {
        throw new ConfigException(
            "%s is %s, but the listener %s has %s. Correct it or %s"
                .formatted(PROTOCOL, keys.get(PROTOCOL), listener, protocol, LISTENER_KEY));
      }
      return new MetadataLogin(listener, KafkaClientSecurityConfig.of(keys));
    } catch (ConfigException e) {
      throw new ConfigException(prefix + "*: " + e.getMessage());
    }
  }

  /** Returns the client properties of the {@code producer} or the {@code consumer}. */
  public static Map<String, String> clientKeys(Settings settings, String role) {
    String prefix = MetadataConfig.of(settings).prefix();
    Map<String, String> keys = new TreeMap<>();
    for (String section : List.of(prefix + "common.client.", prefix + role + ".")) {
      settings
          .originals()
          .forEach((name, value) -> {
            if (name.startsWith(section)) {
              keys.put(name.substring(section.length()), value);
            }
          });
    }
    return keys;
  }

  /**
   * The brokers' addresses are known, so {@code bootstrap.servers} only selects a listener, by its
   * port.
   */
  private static String listener(
      Settings settings, ListenerSettings listeners, Map<String, String> keys) {
    List<String> names = listeners.advertised().stream().map(Endpoint::name).toList();
    String servers = keys.getOrDefault("bootstrap.servers", "").replace(" ", "") + ",";
    for (Endpoint endpoint :
        Stream.concat(listeners.advertised().stream(), listeners.listeners().stream()).toList()) {
      if (names.contains(endpoint.name()) && servers.contains(":" + endpoint.port() + ",")) {
        return endpoint.name();
      }
    }
    String named = settings.getString(LISTENER_KEY);
    if (named != null) {
      return names.stream()
          .filter(named::equalsIgnoreCase)
          .findFirst()
          .orElseThrow(
              () -> ConfigException.invalid(LISTENER_KEY, named, "Must be one of " + names));
    }
    String protocol = keys.getOrDefault(PROTOCOL, "").trim();
    return Stream.concat(Stream.of(listeners.interBroker()), names.stream())
        .filter(name -> protocol.equalsIgnoreCase(listeners.protocols().get(name)))
        .findFirst()
        .orElse(listeners.interBroker());
  }
}
