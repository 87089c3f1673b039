package io.castellan.server.config.env;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The names, protocols and ports of the broker's listeners, parsed for use in translating
 * environment variables. Malformed entries are skipped here, because the broker's own validation
 * reports them.
 *
 * @param protocols the security protocol by listener name
 * @param endpoints the entries of the listeners key
 */
record ConfiguredListeners(Map<String, String> protocols, List<String> endpoints) {
  static ConfiguredListeners of(OriginTrackedProperties config) {
    return of(config, List.of());
  }

  /** Also looks up the protocols of some listeners that this node need not bind. */
  static ConfiguredListeners of(OriginTrackedProperties config, List<String> others) {
    String key = config.has("listeners") ? "listeners" : "advertised.listeners";
    List<String> endpoints =
        EnvironmentVariables.split(config.get(key).toUpperCase(Locale.ROOT), ",");
    Map<String, String> protocols = new LinkedHashMap<>();
    for (String endpoint : Stream.concat(endpoints.stream(), others.stream()).toList()) {
      String name = endpoint.split(":", -1)[0];
      protocols.put(name, name.matches("SSL|SASL_SSL|SASL_PLAINTEXT") ? name : "PLAINTEXT");
    }
    String map = config.get("listener.security.protocol.map").toUpperCase(Locale.ROOT);
    for (String entry : EnvironmentVariables.split(map, ",")) {
      List<String> parts = EnvironmentVariables.split(entry, ":");
      if (parts.size() == 2) {
        protocols.replace(parts.get(0), parts.get(1));
      }
    }
    return new ConfiguredListeners(protocols, endpoints);
  }

  List<String> withTls() {
    return protocols.keySet().stream().filter(name -> protocol(name).endsWith("SSL")).toList();
  }

  List<String> withSasl() {
    return protocols.keySet().stream().filter(name -> protocol(name).startsWith("SASL")).toList();
  }

  boolean arePlaintext() {
    return withTls().isEmpty() && withSasl().isEmpty();
  }

  /** Returns whether there are listeners and all of them name a loopback address. */
  boolean areLoopback() {
    return !endpoints.isEmpty()
        && endpoints.stream()
            .allMatch(endpoint -> endpoint.matches(".*://(LOCALHOST|127\\.[\\d.]+|\\[::1]):\\d+"));
  }

  private String protocol(String name) {
    return protocols.getOrDefault(name, "");
  }

  /** Returns the port of a listener, or an empty string if there is no such listener. */
  String port(String name) {
    return endpoints.stream()
        .filter(endpoint -> endpoint.startsWith(name + ":"))
        .map(endpoint -> endpoint.substring(endpoint.lastIndexOf(':') + 1))
        .findFirst()
        .orElse("");
  }

  /** Returns the {@code listener.name.NAME.} prefix of a listener's config keys. */
  static String keyPrefix(String name) {
    return "listener.name." + name.toLowerCase(Locale.ROOT) + ".";
  }
}
