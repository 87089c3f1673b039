package io.castellan.server.config.dynamic;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigProviderResolver;
import io.castellan.server.config.ControllerListenerSettings;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.UnsupportedPluginCheck;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Combines the listeners in server.properties with this broker's dynamic config, and validates
 * which changes are possible without a restart, as Apache Kafka does (KIP-226).
 */
public final class DynamicListenerConfig {
  static final Set<String> ADDRESS_KEYS =
      Set.of("listeners", "advertised.listeners", "listener.security.protocol.map");

  private DynamicListenerConfig() {}

  /**
   * Returns the effective listeners.
   *
   * @param brokerConfig this broker's dynamic config, with passwords decrypted
   * @throws ConfigException with a one-line message that names the key
   */
  public static ListenerSettings of(Settings file, Map<String, String> brokerConfig) {
    Settings merged = merged(file, brokerConfig);
    UnsupportedPluginCheck.reject(merged);
    return ListenerSettings.of(merged);
  }

  /**
   * Returns the effective listeners without their security config.
   *
   * @throws ConfigException with a one-line message that names the key
   */
  public static ListenerSettings addressesOf(Settings file, Map<String, String> brokerConfig) {
    Map<String, String> entries = new TreeMap<>(brokerConfig);
    entries
        .keySet()
        .removeIf(
            name -> !ADDRESS_KEYS.contains(name) && !ConfigProviderResolver.isProviderKey(name));
    return ListenerSettings.addressesOf(merged(file, entries));
  }

  /** Like {@link #addressesOf}, but takes as few values as necessary from server.properties. */
  public static ListenerSettings usableAddresses(Settings file, Map<String, String> brokerConfig) {
    Map<String, String> entries = new TreeMap<>(brokerConfig);
    for (String key :
        List.of("advertised.listeners", "listeners", "listener.security.protocol.map")) {
      entries.remove(key);
      try {
        return addressesOf(file, entries);
      } catch (ConfigException stillInvalid) {
        // Drop the next key too.
      }
    }
    return ListenerSettings.addressesOf(file);
  }

  /**
   * Returns the entries that decide one listener's security, so that an invalid entry affects no
   * other listener.
   */
  public static Map<String, String> securityEntries(
      Map<String, String> brokerConfig, ListenerSettings addresses, String listener) {
    String prefix = Settings.LISTENER_PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
    String protocol = addresses.protocols().getOrDefault(listener, "");
    Map<String, String> entries = listenerEntries(brokerConfig);
    entries
        .keySet()
        .removeIf(name -> {
          String key = Settings.withoutListener(name);
          return ADDRESS_KEYS.contains(name)
              || (name.startsWith(Settings.LISTENER_PREFIX)
                  && !(name.startsWith(prefix) && DynamicBrokerConfigKeys.isPerBrokerOnly(name)))
              || (key.startsWith("ssl.") && !protocol.endsWith("SSL"))
              || (key.startsWith("sasl.") && !protocol.startsWith("SASL"));
        });
    return entries;
  }

  /**
   * Returns one listener's effective security config.
   *
   * @param entries see {@link #securityEntries}
   * @throws ConfigException with a one-line message that names the key
   */
  public static ListenerSecurity securityOf(
      Settings file, Map<String, String> entries, ListenerSettings addresses, String listener) {
    Settings merged = merged(file, entries);
    UnsupportedPluginCheck.reject(merged);
    return addresses.readSecurity(merged, listener);
  }

  /** Like {@link #securityOf}, for a controller listener. */
  public static ListenerSecurity controllerSecurityOf(
      Settings file, Map<String, String> entries, String listener) {
    Settings merged = merged(file, entries);
    UnsupportedPluginCheck.reject(merged);
    return ControllerListenerSettings.of(merged).asListenerSettings().security(listener);
  }

  private static Settings merged(Settings file, Map<String, String> brokerConfig) {
    Map<String, String> merged = new TreeMap<>();
    ConfigProviderResolver providers = ConfigProviderResolver.forDynamicConfig(file, brokerConfig);
    listenerEntries(brokerConfig)
        .forEach((name, text) -> merged.put(name, providers.resolveAndValidate(file, name, text)));
    removeControllerListeners(file, merged);
    file.originals().forEach(merged::putIfAbsent);
    return Settings.of(file.table(), merged);
  }

  /** Leaves the broker's own addresses. Those of the controller cannot change at run time. */
  static void removeControllerListeners(Settings file, Map<String, String> config) {
    String names = file.getString("controller.listener.names");
    if (names == null || !ServerPropertiesParser.isKraftStyle(file)) {
      return;
    }
    removeListeners(
        config, Stream.of(names.split(",")).map(DynamicListenerConfig::nameOf).toList());
  }

  /** Removes the addresses of the listeners with these names from a broker config. */
  public static void removeListeners(Map<String, String> config, Collection<String> names) {
    for (String key : List.of("listeners", "advertised.listeners")) {
      config.computeIfPresent(
          key,
          (same, list) ->
              Stream.of(list.split(","))
                  .map(String::trim)
                  .distinct()
                  .filter(endpoint -> !names.contains(nameOf(endpoint)))
                  .collect(Collectors.joining(",")));
    }
  }

  static String nameOf(String endpoint) {
    return endpoint.split("://", 2)[0].trim().toUpperCase(Locale.ROOT);
  }

  /**
   * Returns the entries of a broker's dynamic config that concern listeners or config providers.
   */
  public static Map<String, String> listenerEntries(Map<String, String> brokerConfig) {
    Map<String, String> entries = StoredBrokerConfig.requested(brokerConfig);
    entries
        .keySet()
        .removeIf(name ->
            !DynamicBrokerConfigKeys.isListenerKey(name)
                && !ConfigProviderResolver.isProviderKey(name));
    return entries;
  }

  /**
   * Returns the dynamic config without the properties that set listener addresses, so that the
   * addresses in server.properties apply.
   */
  private static Map<String, String> withoutAddresses(Map<String, String> brokerConfig) {
    Map<String, String> others = new TreeMap<>(brokerConfig);
    others.keySet().removeAll(ADDRESS_KEYS);
    return others;
  }

  /**
   * Validates a dynamic update and returns the resulting listeners.
   *
   * @param before this broker's current dynamic config, with passwords decrypted
   * @param after its dynamic config after the update
   * @throws ConfigException naming the key, if the update is invalid or needs a restart
   */
  public static ListenerSettings validateChange(
      Settings file, Map<String, String> before, Map<String, String> after) {
    ListenerSettings updated = of(file, after);
    ListenerSettings current = effective(file, before);
    boolean addressesChanged = !addresses(before).equals(addresses(after));
    for (Endpoint endpoint : updated.listeners()) {
      String name = endpoint.name();
      if (current.security().containsKey(name)) {
        checkProtocol(name, current.protocols(), updated.protocols());
        if (addressesChanged) {
          checkKeys(name, before, after);
        }
      }
    }
    return updated;
  }

  /**
   * Rejects new values for the controller listener of the embedded ensemble. A broker has no copy
   * of that metadata, so at a start it could not read them before it needs them.
   */
  public static void checkEnsembleListener(
      Settings file, Map<String, String> before, Map<String, String> after) {
    Map<String, String> entries = file.originals();
    if (entries.getOrDefault("process.roles", "").isBlank()) {
      return;
    }
    List<String> controllers =
        List.of(entries.getOrDefault("controller.listener.names", "").split(","));
    after.forEach((name, value) -> {
      String listener = Settings.listenerOf(name);
      if (controllers.stream().anyMatch(each -> each.strip().equalsIgnoreCase(listener))
          && !value.equals(before.get(name))
          && !value.equals(
              entries.getOrDefault(name, entries.get(Settings.withoutListener(name))))) {
        throw new ConfigException(
            name
                + ": the controller listener of a castellan-1 cluster follows only server.properties. Set the key there and restart the node. A key store or trust store is reloaded when its file is replaced");
      }
    });
  }

  private static Map<String, String> addresses(Map<String, String> brokerConfig) {
    Map<String, String> addresses = new TreeMap<>(brokerConfig);
    addresses.keySet().retainAll(ADDRESS_KEYS);
    return addresses;
  }

  /**
   * Returns the listener config currently in effect. Invalid dynamic values are ignored, because
   * the broker never applied them.
   */
  private static ListenerSettings effective(Settings file, Map<String, String> brokerConfig) {
    for (Map<String, String> candidate : List.of(brokerConfig, withoutAddresses(brokerConfig))) {
      try {
        return ListenerSettings.of(merged(file, candidate));
      } catch (ConfigException unusable) {
        // These dynamic values are invalid. Fall back to the dynamic config without its listener
        // addresses, and finally to server.properties alone.
      }
    }
    return ListenerSettings.of(file);
  }

  /**
   * Rejects a change of an open listener's security protocol, because connected clients are using
   * that protocol.
   */
  private static void checkProtocol(
      String listener, Map<String, String> current, Map<String, String> updated) {
    if (!Objects.equals(current.get(listener), updated.get(listener))) {
      throw new ConfigException(
          "listener.security.protocol.map: "
              + listener
              + ":"
              + updated.get(listener)
              + " cannot be applied while the listener is open with protocol "
              + current.get(listener)
              + ". Add a new listener for the other protocol instead");
    }
  }

  /**
   * Rejects a dynamic update that changes listener addresses together with a setting of a running
   * listener that needs a restart. Only the address change would take effect, leaving the update
   * half applied. Key stores and connection limits are allowed, because they need no restart.
   */
  private static void checkKeys(
      String listener, Map<String, String> before, Map<String, String> after) {
    String prefix = Settings.LISTENER_PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
    Set<String> names = new TreeSet<>(before.keySet());
    names.addAll(after.keySet());
    names.removeIf(name ->
        !name.startsWith(prefix)
            || DynamicBrokerConfigKeys.appliesToOpenListeners(name)
            || Objects.equals(before.get(name), after.get(name)));
    if (!names.isEmpty()) {
      throw new ConfigException(
          String.join(", ", names)
              + ": cannot be changed together with the listener addresses while the listener is"
              + " open. Change it in a separate request; it applies after a restart");
    }
  }
}
