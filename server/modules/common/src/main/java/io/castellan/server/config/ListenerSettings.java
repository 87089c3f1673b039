package io.castellan.server.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * The addresses that the broker binds and advertises.
 *
 * @param listeners the endpoints to bind, at least one
 * @param advertised the endpoints published to clients and brokers; their names are a subset of
 *     those in {@code listeners}
 * @param protocols the security protocol by listener name
 * @param security the security config by listener name
 * @param interBroker the name of the inter-broker listener
 * @param control the name of the control plane listener (KIP-291), which defaults to the
 *     inter-broker listener
 */
public record ListenerSettings(
    List<Endpoint> listeners,
    List<Endpoint> advertised,
    Map<String, String> protocols,
    Map<String, ListenerSecurity> security,
    String interBroker,
    String control) {
  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  /**
   * Reads the listeners from the broker config.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ListenerSettings of(Settings settings) {
    ListenerSettings addresses = addressesOf(settings);
    Map<String, ListenerSecurity> security = new TreeMap<>();
    for (Endpoint endpoint : addresses.listeners) {
      security.put(endpoint.name(), addresses.readSecurity(settings, endpoint.name()));
    }
    return addresses.withSecurity(security);
  }

  /**
   * Like {@link #of}, but reads no listener's security config. {@link #withSecurity} completes the
   * result.
   */
  public static ListenerSettings addressesOf(Settings settings) {
    Map<String, String> protocols = protocols(settings.getText("listener.security.protocol.map"));
    List<Endpoint> listeners = Endpoint.parseList("listeners", listenersText(settings));
    if (listeners.isEmpty()) {
      throw new ConfigException(
          "listeners: the list is empty. Set at least one listener, such as PLAINTEXT://:9092");
    }
    checkNames("listeners", listeners);
    checkPorts(listeners);
    List<Endpoint> advertised = advertised(settings, listeners);
    listeners.forEach(endpoint -> protocol(endpoint, protocols));
    String interBroker = interBroker(settings, advertised);
    return new ListenerSettings(
        listeners,
        advertised,
        protocols,
        Map.of(),
        interBroker,
        control(settings, advertised, interBroker));
  }

  /** Reads the security config of one of these listeners. */
  public ListenerSecurity readSecurity(Settings settings, String listener) {
    return ListenerSecurity.of(settings, listener, Objects.requireNonNull(protocols.get(listener)));
  }

  /** Returns a copy with the given security configs, and without the listeners that have none. */
  public ListenerSettings withSecurity(Map<String, ListenerSecurity> byListener) {
    return new ListenerSettings(
        listeners.stream().filter(endpoint -> byListener.containsKey(endpoint.name())).toList(),
        advertised.stream().filter(endpoint -> byListener.containsKey(endpoint.name())).toList(),
        protocols,
        Map.copyOf(byListener),
        interBroker,
        control);
  }

  /** Returns whether brokers or the controller connect to this listener. */
  public boolean isInternal(String listener) {
    return listener.equals(interBroker) || listener.equals(control);
  }

  private static List<String> listenersText(Settings settings) {
    if (!settings.isSet("listeners") && (settings.isSet("host.name") || settings.isSet("port"))) {
      return List.of(legacyListener(settings.getText("host.name"), settings.getInt("port")));
    }
    return split(settings.getText("listeners"));
  }

  private static List<Endpoint> advertised(Settings settings, List<Endpoint> listeners) {
    String text = settings.getString("advertised.listeners");
    if (text == null) {
      return legacyAdvertised(settings, listeners);
    }
    List<Endpoint> advertised = Endpoint.parseList("advertised.listeners", split(text));
    checkNames("advertised.listeners", advertised);
    Set<String> names = names(listeners);
    for (Endpoint endpoint : advertised) {
      if (endpoint.host().equals("0.0.0.0")) {
        throw new ConfigException(
            "advertised.listeners: "
                + endpoint
                + " cannot be reached by clients. Use this broker's host name or a routable"
                + " address");
      }
      if (!names.contains(endpoint.name())) {
        throw new ConfigException(
            "advertised.listeners: "
                + endpoint.name()
                + " is not defined in listeners. Add it there, or use one of "
                + names);
      }
    }
    return advertised;
  }

  private static List<Endpoint> legacyAdvertised(Settings settings, List<Endpoint> listeners) {
    if (!settings.isSet("advertised.host.name") && !settings.isSet("advertised.port")) {
      // A wildcard address is advertised as this machine's host name.
      return listeners.stream()
          .map(e ->
              e.host().equals("0.0.0.0") || e.host().equals("::")
                  ? new Endpoint(e.name(), "", e.port())
                  : e)
          .toList();
    }
    Endpoint first = listeners.get(0);
    String host = settings.getString("advertised.host.name");
    int port =
        settings.isSet("advertised.port") ? settings.getInt("advertised.port") : first.port();
    return List.of(new Endpoint(first.name(), host == null ? first.host() : host, port));
  }

  /**
   * Returns the name of the inter-broker listener. As in Apache Kafka, it must be advertised, even
   * in a single-broker cluster.
   */
  private static String interBroker(Settings settings, List<Endpoint> advertised) {
    String name = settings.getString("inter.broker.listener.name");
    if (name != null && settings.isSet("security.inter.broker.protocol")) {
      throw new ConfigException(
          "inter.broker.listener.name: "
              + name
              + " cannot be set together with security.inter.broker.protocol. Remove one of the two"
              + " keys");
    }
    String chosen =
        name == null
            ? settings.getText("security.inter.broker.protocol")
            : name.toUpperCase(Locale.ROOT);
    if (!names(advertised).contains(chosen)) {
      throw new ConfigException(
          (name == null ? "security.inter.broker.protocol: " : "inter.broker.listener.name: ")
              + chosen
              + " is not an advertised listener. Set inter.broker.listener.name to one of "
              + names(advertised));
    }
    return chosen;
  }

  private static String control(Settings settings, List<Endpoint> advertised, String interBroker) {
    String name = settings.getString("control.plane.listener.name");
    if (name == null) {
      return interBroker;
    }
    String chosen = name.toUpperCase(Locale.ROOT);
    if (chosen.equals(interBroker) || !names(advertised).contains(chosen)) {
      throw new ConfigException(
          "control.plane.listener.name: "
              + name
              + " cannot be used. It must be one of the advertised listeners "
              + names(advertised)
              + " and differ from the inter-broker listener "
              + interBroker);
    }
    return chosen;
  }

  static Map<String, String> protocols(String text) {
    Map<String, String> protocols = new TreeMap<>();
    for (String entry : split(text)) {
      int colon = entry.lastIndexOf(':');
      String protocol = entry.substring(colon + 1).trim().toUpperCase(Locale.ROOT);
      if (colon <= 0 || !PROTOCOLS.contains(protocol)) {
        throw new ConfigException(
            "listener.security.protocol.map: "
                + entry
                + " is not in the format NAME:PROTOCOL, where PROTOCOL is one of "
                + PROTOCOLS);
      }
      protocols.put(entry.substring(0, colon).trim().toUpperCase(Locale.ROOT), protocol);
    }
    return Map.copyOf(protocols);
  }

  /** Returns a listener's security config. */
  public ListenerSecurity security(String listener) {
    ListenerSecurity found = security.get(listener);
    if (found == null) {
      throw new IllegalArgumentException("Unknown listener: " + listener);
    }
    return found;
  }

  /**
   * Returns whether a listener exists with the same protocol before and after an update, in which
   * case its connections can stay open.
   */
  public boolean keeps(String listener, ListenerSettings updated) {
    return security.containsKey(listener)
        && names(updated.listeners).contains(listener)
        && Objects.equals(protocols.get(listener), updated.protocols.get(listener));
  }

  private static String protocol(Endpoint endpoint, Map<String, String> protocols) {
    String protocol = protocols.get(endpoint.name());
    if (protocol == null) {
      throw new ConfigException(
          "listeners: "
              + endpoint.name()
              + " has no security protocol. Add it to listener.security.protocol.map, which has "
              + protocols.keySet());
    }
    return protocol;
  }

  static void checkNames(String key, List<Endpoint> endpoints) {
    if (names(endpoints).size() != endpoints.size()) {
      throw new ConfigException(
          key
              + ": "
              + endpoints
              + " uses a listener name more than once. Give each listener its own name");
    }
  }

  static void checkPorts(List<Endpoint> listeners) {
    for (int i = 0; i < listeners.size(); i++) {
      for (Endpoint other : listeners.subList(0, i)) {
        if (portsConflict(listeners.get(i), other)) {
          throw new ConfigException(
              "listeners: "
                  + listeners
                  + " uses a port more than once. Give each listener its own port");
        }
      }
    }
  }

  /**
   * An IPv4 and an IPv6 address may share a port (KIP-797), and any number of listeners may use
   * port 0.
   */
  private static boolean portsConflict(Endpoint a, Endpoint b) {
    boolean sameFamily = a.isIpv6() == b.isIpv6() || a.host().isEmpty() || b.host().isEmpty();
    return a.port() != 0 && a.port() == b.port() && sameFamily;
  }

  private static Set<String> names(List<Endpoint> endpoints) {
    Set<String> names = new HashSet<>();
    endpoints.forEach(e -> names.add(e.name()));
    return names;
  }

  private static String legacyListener(String host, int port) {
    return "PLAINTEXT://" + host + ":" + port;
  }

  static List<String> split(String text) {
    List<String> parts = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      if (!part.isBlank()) {
        parts.add(part.trim());
      }
    }
    return parts;
  }
}
