package io.castellan.server.amqp.config;

import io.castellan.server.amqp.config.AmqpConfig.Listener;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.PortOffset;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys of the plug-ins for MQTT and STOMP. They are read only once a plug-in is enabled, which
 * may be while the node runs, and each method may throw a {@code ConfigException}. Thread-safe.
 */
public final class PluginKeys {
  private static final int LOGIN_BYTES = 64 * 1024;

  private final AmqpSettings settings;
  private final ListenerKeys addresses;
  private final PortOffset offset;
  private final @Nullable String anonymousUser;
  private final String anonymousPassword;
  private @Nullable MqttConfig mqttConfig;
  private @Nullable StompConfig stompConfig;
  private final Map<String, PluginPort> ports = new HashMap<>();

  PluginKeys(
      AmqpSettings settings,
      ListenerKeys addresses,
      PortOffset offset,
      @Nullable String anonymousUser,
      String anonymousPassword) {
    this.settings = settings;
    this.addresses = addresses;
    this.offset = offset;
    this.anonymousUser = anonymousUser;
    this.anonymousPassword = anonymousPassword;
  }

  static String prefix(String plugin) {
    return plugin.substring("rabbitmq_".length());
  }

  /** Returns the one of {@link Plugins#PROTOCOLS} that a key belongs to, or an empty text. */
  static String owner(Setting setting) {
    String plugin =
        "rabbitmq_" + setting.key().substring(0, Math.max(0, setting.key().indexOf('.')));
    return Plugins.PROTOCOLS.contains(plugin) ? plugin : "";
  }

  /**
   * Returns the enabled plug-ins without those whose keys are wrong, which get a warning. Releases
   * up to 0.4 ignored these plug-ins, and their files must still start.
   *
   * @param required those whose errors are thrown instead
   * @param others the node's other listeners, by their names
   */
  Set<String> usable(
      Set<String> enabled, Set<String> required, Map<String, List<Listener>> others) {
    Set<String> usable = new HashSet<>(enabled);
    Map<String, List<Listener>> taken = new TreeMap<>(others);
    for (String plugin : Plugins.PROTOCOLS) {
      try {
        if (usable.contains(plugin)) {
          claimPorts(plugin, taken);
        } else if (!enabled.contains(plugin)) {
          warnOfKeys(plugin);
        }
      } catch (ConfigException e) {
        if (required.contains(plugin)) {
          throw e;
        }
        List<String> off =
            Plugins.PROTOCOLS.stream()
                .filter(name -> usable.contains(name) && name.endsWith(prefix(plugin)))
                .toList();
        off.forEach(usable::remove);
        settings.warn("The node runs without " + String.join(" and ", off) + ": " + e.getMessage());
      }
    }
    return Set.copyOf(usable);
  }

  private void claimPorts(String plugin, Map<String, List<Listener>> taken) {
    List<Listener> listeners = port(plugin).listeners();
    for (Listener listener : listeners) {
      taken.forEach((name, others) -> {
        if (others.stream().anyMatch(other -> clash(listener.address(), other.address()))) {
          throw new ConfigException(
              "%s and %s both have the port %d. Change one of them"
                  .formatted(plugin, name, listener.address().getPort()));
        }
      });
    }
    taken.put(plugin, listeners);
  }

  private static boolean clash(InetSocketAddress a, InetSocketAddress b) {
    return a.getPort() != 0
        && a.getPort() == b.getPort()
        && (a.equals(b)
            || a.getAddress().isAnyLocalAddress()
            || b.getAddress().isAnyLocalAddress());
  }

  private void warnOfKeys(String plugin) {
    List<String> keys = new ArrayList<>();
    for (Setting setting : settings.unread()) {
      if (owner(setting).equals(plugin)) {
        keys.add(setting.key());
      }
    }
    if (!keys.isEmpty()) {
      settings.warn(
          "These keys have no effect until " + plugin + " is enabled: " + String.join(", ", keys));
    }
  }

  public synchronized MqttConfig mqtt() {
    if (mqttConfig == null) {
      mqttConfig = MqttConfig.read(settings, anonymousUser, anonymousPassword);
    }
    return mqttConfig;
  }

  public synchronized StompConfig stomp() {
    if (stompConfig == null) {
      stompConfig = StompConfig.read(settings);
    }
    return stompConfig;
  }

  /** Returns the listeners for MQTT and STOMP that these plug-ins have. */
  public List<Listener> listeners(Collection<String> plugins) {
    List<Listener> all = new ArrayList<>();
    for (String plugin : Plugins.PROTOCOLS) {
      if (plugins.contains(plugin)) {
        all.addAll(port(plugin).listeners());
      }
    }
    return all;
  }

  /** Checks all the keys of one of {@link Plugins#PROTOCOLS}, and returns its listeners. */
  public synchronized PluginPort port(String plugin) {
    ConfigException error = settings.pluginErrors().get(plugin);
    if (error != null) {
      throw error;
    }
    PluginPort port = ports.get(plugin);
    if (port == null) {
      if (plugin.endsWith("mqtt")) {
        mqtt();
      } else {
        stomp();
      }
      port = readPort(prefix(plugin));
      UnsupportedKeys.check(settings, plugin);
      ports.put(plugin, port);
    }
    return port;
  }

  private PluginPort readPort(String prefix) {
    boolean mqtt = prefix.endsWith("mqtt");
    boolean web = prefix.startsWith("web_");
    return new PluginPort(
        AmqpConfig.move(
            web
                ? addresses.web(prefix, mqtt ? 15675 : 15674, mqtt ? 15676 : 15673)
                : addresses.tcp(
                    prefix + ".", () -> addresses.address(Optional.empty(), mqtt ? 1883 : 61613)),
            offset),
        addresses.socketOptions(prefix + (web ? ".tcp" : ".tcp_listen_options")),
        settings.flag(prefix + ".proxy_protocol", false),
        web ? web(prefix) : null);
  }

  private PluginPort.Web web(String prefix) {
    boolean mqtt = prefix.equals("web_mqtt");
    int packetBytes = mqtt ? mqtt().maxPacketBytes() : stomp().maxFrameBytes();
    int loginBytes = (mqtt ? mqtt().maxConnectBytes() : LOGIN_BYTES) + LOGIN_BYTES;
    // A frame may have several packets, and the protocol has the better error for a large one.
    int usualBytes = packetBytes + (16 << 20);
    int frameBytes =
        (int)
            Math.min(
                usualBytes,
                AmqpConfig.limit(
                    settings, prefix + ".ws_opts.max_frame_size", usualBytes, 0, Long.MAX_VALUE));
    return new PluginPort.Web(
        settings.get(prefix + ".ws_path").map(PluginKeys::path).orElse("/ws"),
        origins(prefix + ".allow_origins"),
        (int)
            AmqpConfig.limit(
                settings, prefix + ".max_connections", Integer.MAX_VALUE, 0, Integer.MAX_VALUE),
        !mqtt && settings.choice("web_stomp.ws_frame", List.of("text", "binary")).equals("text"),
        Math.min(loginBytes, frameBytes),
        frameBytes);
  }

  private static String path(Setting setting) {
    if (!setting.unquoted().startsWith("/")) {
      throw setting.invalid("a path that starts with /");
    }
    return setting.unquoted();
  }

  /** Returns origins as browsers write them: without a path or a default port. */
  private List<String> origins(String key) {
    List<Setting> all = new ArrayList<>(settings.below(key).values());
    settings.get(key).filter(setting -> !setting.is("none")).ifPresent(all::add);
    List<String> origins = new ArrayList<>();
    for (Setting setting : all) {
      if (!setting.unquoted().matches("\\*|null|[\\w+.-]+://[^/*,\\s]*/?")) {
        throw setting.invalid("* or one origin, such as https://app.example.com");
      }
      origins.add(
          setting
              .unquoted()
              .replaceFirst("(?<!/)/$", "")
              .replaceFirst("^(http:.*):80$|^(https:.*):443$", "$1$2"));
    }
    return List.copyOf(origins);
  }
}
