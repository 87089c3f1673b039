package io.castellan.server.amqp.config;

import io.castellan.server.net.ServerSocketListener.SocketOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How one of the plug-ins for MQTT and STOMP listens.
 *
 * @param web null for TCP
 */
public record PluginPort(
    List<AmqpConfig.Listener> listeners,
    SocketOptions socketOptions,
    boolean proxyProtocol,
    @Nullable Web web) {
  /**
   * The settings of a WebSocket listener.
   *
   * @param origins the other sites whose pages are trusted like this one's; {@code *} for all
   * @param textFrames whether frames that are valid UTF-8 are sent as text
   */
  public record Web(
      String path,
      List<String> origins,
      int maxConnections,
      boolean textFrames,
      int maxLoginFrameBytes,
      int maxFrameBytes) {}
}
