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
  private static final int LOGIN_BYTES = 64 * 1024;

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
        settings.get(prefix + ".ws_path").map(Setting::unquoted).orElse("/ws"),
        settings.below(prefix + ".allow_origins").values().stream().map(Setting::unquoted).toList(),
        (int)
            AmqpConfig.limit(
                settings, prefix + ".max_connections", Integer.MAX_VALUE, 0, Integer.MAX_VALUE),
        !mqtt && settings.choice("web_stomp.ws_frame", List.of("text", "binary")).equals("text"),
        Math.min(loginBytes, frameBytes),
        frameBytes);
  }
}
