package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The controller listeners of a KRaft-style config, as listed in {@code controller.listener.names}.
 *
 * @param names the listener names; connections to controllers use the first
 * @param bound the entries of {@code listeners} with these names; empty on a broker-only node
 * @param advertised the entries of {@code advertised.listeners} with these names
 * @param security the security config by listener name; its {@link ListenerSecurity.Sasl#ofBrokers}
 *     holds the value of {@code sasl.mechanism.controller.protocol}
 * @param config the node's whole config, from which the OAUTHBEARER login keys are read
 */
public record ControllerListenerSettings(
    List<String> names,
    List<Endpoint> bound,
    List<Endpoint> advertised,
    Map<String, ListenerSecurity> security,
    Settings config) {
  private static final String PROTOCOL_MAP = "listener.security.protocol.map";

  /**
   * Reads the controller listeners.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ControllerListenerSettings of(Settings settings) {
    List<String> names =
        ListenerSettings.split(text(settings, "controller.listener.names")).stream()
            .map(name -> name.toUpperCase(Locale.ROOT))
            .distinct()
            .toList();
    if (names.isEmpty()) {
      throw new ConfigException(
          "controller.listener.names is not set, but process.roles requires it. Set it to the name"
              + " of the controllers' listener, such as CONTROLLER");
    }
    List<Endpoint> listeners = endpoints(settings, "listeners");
    ListenerSettings.checkNames("listeners", listeners);
    ListenerSettings.checkPorts(listeners);
    List<Endpoint> bound = listeners.stream().filter(e -> names.contains(e.name())).toList();
    Map<String, ListenerSecurity> security = new TreeMap<>();
    for (String name : names) {
      boolean isBound = bound.stream().anyMatch(endpoint -> endpoint.name().equals(name));
      if (isBound || name.equals(names.get(0))) {
        security.put(name, security(settings, name, protocol(settings, name, listeners), isBound));
      }
    }
    return new ControllerListenerSettings(
        names,
        bound,
        endpoints(settings, "advertised.listeners").stream()
            .filter(endpoint -> names.contains(endpoint.name()))
            .toList(),
        Map.copyOf(security),
        settings);
  }

  /**
   * Returns the entries of {@code listeners} or {@code advertised.listeners} that belong to the
   * broker.
   */
  public List<Endpoint> brokerEndpoints(Settings settings, String key) {
    return endpoints(settings, key).stream().filter(e -> !names.contains(e.name())).toList();
  }

  /**
   * Converts the controller listeners to a broker listener config, in which the first controller
   * listener is the inter-broker listener.
   */
  public ListenerSettings asListenerSettings() {
    return new ListenerSettings(bound, advertised, Map.of(), security, names.get(0), names.get(0));
  }

  /**
   * Returns the startup warnings about unknown or ineffective keys in a KRaft-style config. A key
   * with the {@code listener.name.} prefix of a controller listener is not reported as unknown.
   */
  public KeyReport report(Settings settings, ListenerSettings broker) {
    List<Endpoint> all = new ArrayList<>(broker.listeners());
    names.forEach(name -> all.add(new Endpoint(name, "", 0)));
    Map<String, ListenerSecurity> allSecurity = new TreeMap<>(broker.security());
    allSecurity.putAll(security);
    return KeyReport.of(
        settings,
        new ListenerSettings(
            all, all, broker.protocols(), allSecurity, broker.interBroker(), broker.control()));
  }

  private static String text(Settings settings, String key) {
    String text = settings.getString(key);
    return text == null ? "" : text;
  }

  private static List<Endpoint> endpoints(Settings settings, String key) {
    return Endpoint.parseList(key, ListenerSettings.split(text(settings, key)));
  }

  /**
   * Returns a controller listener's security protocol. As in Apache Kafka, it defaults to PLAINTEXT
   * only if there is no protocol map and no listener is named after a secure protocol.
   */
  private static String protocol(Settings settings, String name, List<Endpoint> listeners) {
    String protocol = ListenerSettings.protocols(settings.getText(PROTOCOL_MAP)).get(name);
    if (protocol != null) {
      return protocol;
    }
    if (!settings.isSet(PROTOCOL_MAP)
        && listeners.stream()
            .noneMatch(e -> e.name().equals("SSL") || e.name().startsWith("SASL_"))) {
      return "PLAINTEXT";
    }
    throw new ConfigException(
        "controller.listener.names: "
            + name
            + " has no security protocol. Add it to "
            + PROTOCOL_MAP
            + ", for example as "
            + name
            + ":PLAINTEXT or "
            + name
            + ":SSL");
  }

  private static ListenerSecurity security(
      Settings settings, String name, String protocol, boolean isBound) {
    String prefix = Settings.LISTENER_PREFIX + name.toLowerCase(Locale.ROOT) + ".";
    String mechanism = settings.getText("sasl.mechanism.controller.protocol");
    Map<String, String> entries = new TreeMap<>(settings.originals());
    entries.put(prefix + "sasl.mechanism.inter.broker.protocol", mechanism);
    if (isBound) {
      return ListenerSecurity.of(Settings.of(settings.table(), entries), name, protocol);
    }
    // This node only connects to the controller listener and does not bind it. It therefore needs
    // no key store, and no SASL mechanism other than sasl.mechanism.controller.protocol.
    entries.put(prefix + "sasl.enabled.mechanisms", mechanism);
    Settings client = Settings.of(settings.table(), entries);
    ListenerSecurity withoutTls =
        ListenerSecurity.of(
            client, name, protocol.startsWith("SASL") ? "SASL_PLAINTEXT" : "PLAINTEXT");
    return new ListenerSecurity(
        protocol.endsWith("SSL")
            ? KafkaTlsConfigReader.of(new PerListenerConfigResolver(client, name), protocol)
            : null,
        withoutTls.subjectNames(),
        withoutTls.sasl());
  }
}
