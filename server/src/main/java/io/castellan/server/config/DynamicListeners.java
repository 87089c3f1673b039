package io.castellan.server.config;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Combines the listeners in server.properties with this broker's dynamic config, and validates
 * which changes are possible without a restart, as Apache Kafka does (KIP-226).
 */
public final class DynamicListeners {
  private static final Set<String> ADDRESSES =
      Set.of("listeners", "advertised.listeners", "listener.security.protocol.map");

  private DynamicListeners() {}

  /**
   * Returns the effective listeners.
   *
   * @param own this broker's dynamic config, with passwords decrypted
   * @throws ConfigException with a one-line message that names the key
   */
  public static ListenerSettings of(Settings file, Map<String, String> own) {
    Settings merged = merged(file, own);
    ForeignClasses.refuse(merged);
    return ListenerSettings.of(merged);
  }

  private static Settings merged(Settings file, Map<String, String> own) {
    Map<String, String> merged = new TreeMap<>(file.originals());
    ConfigProviders providers = ConfigProviders.above(file, own);
    concerning(own).forEach((name, text) -> merged.put(name, providers.value(file, name, text)));
    return Settings.of(file.table(), merged);
  }

  /**
   * Returns the entries of a broker's dynamic config that concern listeners or config providers.
   */
  public static Map<String, String> concerning(Map<String, String> own) {
    Map<String, String> concerning = new TreeMap<>(own);
    concerning
        .keySet()
        .removeIf(name -> !DynamicKeys.isOfListeners(name) && !ConfigProviders.isOfAny(name));
    return concerning;
  }

  /**
   * Returns the entries without the listener address keys, so that those of server.properties
   * apply.
   */
  public static Map<String, String> withoutAddresses(Map<String, String> own) {
    Map<String, String> others = new TreeMap<>(own);
    others.keySet().removeAll(ADDRESSES);
    return others;
  }

  /**
   * Validates a dynamic update and returns the resulting listeners.
   *
   * @param before this broker's current dynamic config, with passwords decrypted
   * @param after its dynamic config after the update
   * @throws ConfigException naming the key, if the update is invalid or needs a restart
   */
  public static ListenerSettings changed(
      Settings file, Map<String, String> before, Map<String, String> after) {
    ListenerSettings then = of(file, after);
    ListenerSettings now = inForce(file, before);
    boolean moves = !addresses(before).equals(addresses(after));
    for (Endpoint endpoint : then.listeners()) {
      String name = endpoint.name();
      if (now.security().containsKey(name)) {
        checkProtocol(name, now.protocols(), then.protocols());
        if (moves) {
          checkKeys(name, before, after);
        }
      }
    }
    return then;
  }

  private static Map<String, String> addresses(Map<String, String> own) {
    Map<String, String> addresses = new TreeMap<>(own);
    addresses.keySet().retainAll(ADDRESSES);
    return addresses;
  }

  /** Returns the listeners currently in effect. Invalid dynamic values were never applied. */
  private static ListenerSettings inForce(Settings file, Map<String, String> own) {
    for (Map<String, String> some : List.of(own, withoutAddresses(own))) {
      try {
        return ListenerSettings.of(merged(file, some));
      } catch (ConfigException unusable) {
        // retry with fewer dynamic values
      }
    }
    return ListenerSettings.of(file);
  }

  /** An open listener must keep its protocol, because connected clients are using it. */
  private static void checkProtocol(
      String listener, Map<String, String> now, Map<String, String> then) {
    if (!Objects.equals(now.get(listener), then.get(listener))) {
      throw new ConfigException(
          "listener.security.protocol.map: "
              + listener
              + ":"
              + then.get(listener)
              + " cannot be applied while the listener is open with protocol "
              + now.get(listener)
              + ". Add a new listener for the other protocol instead");
    }
  }

  /**
   * Only the key stores and limits of an open listener can change. Its other keys may be set for
   * the next restart, but not together with address changes, which apply immediately.
   */
  private static void checkKeys(
      String listener, Map<String, String> before, Map<String, String> after) {
    String prefix = Settings.LISTENER_PREFIX + listener.toLowerCase(Locale.ROOT) + ".";
    Set<String> names = new TreeSet<>(before.keySet());
    names.addAll(after.keySet());
    names.removeIf(
        name ->
            !name.startsWith(prefix)
                || DynamicKeys.actsOnOpenListeners(name)
                || Objects.equals(before.get(name), after.get(name)));
    if (!names.isEmpty()) {
      throw new ConfigException(
          String.join(", ", names)
              + ": cannot be changed together with the listener addresses while the listener is"
              + " open. Change it in a separate request; it applies after a restart");
    }
  }
}
