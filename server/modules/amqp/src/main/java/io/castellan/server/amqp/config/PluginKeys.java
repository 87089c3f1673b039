package io.castellan.server.amqp.config;

import io.castellan.server.config.PortOffset;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The keys of the plug-ins for MQTT and STOMP. They are read only once a plug-in is enabled, which
 * may be while the node runs, and each method may throw a {@code ConfigException}. Thread-safe.
 */
public final class PluginKeys {
  private final AmqpSettings settings;
  private final ListenerKeys addresses;
  private final PortOffset offset;

  PluginKeys(AmqpSettings settings, ListenerKeys addresses, PortOffset offset) {
    this.settings = settings;
    this.addresses = addresses;
    this.offset = offset;
  }

  void check(Set<String> enabled) {
    Plugins.PROTOCOLS.stream().filter(enabled::contains).forEach(this::port);
    if (enabled.contains(Plugins.MQTT)) {
      mqtt();
    }
    if (enabled.contains(Plugins.STOMP)) {
      stomp();
    }
  }

  public synchronized MqttConfig mqtt() {
    return MqttConfig.read(settings);
  }

  public synchronized StompConfig stomp() {
    return StompConfig.read(settings);
  }

  /** Returns the listeners of one of {@link Plugins#PROTOCOLS}. */
  public synchronized PluginPort port(String plugin) {
    String prefix = plugin.substring("rabbitmq_".length());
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
    return new PluginPort.Web(
        settings.get(prefix + ".ws_path").map(Setting::unquoted).orElse("/ws"),
        settings.below(prefix + ".allow_origins").values().stream().map(Setting::unquoted).toList(),
        (int)
            AmqpConfig.limit(
                settings, prefix + ".max_connections", Integer.MAX_VALUE, 0, Integer.MAX_VALUE),
        prefix.equals("web_stomp")
            && settings.choice("web_stomp.ws_frame", List.of("text", "binary")).equals("text"));
  }
}
