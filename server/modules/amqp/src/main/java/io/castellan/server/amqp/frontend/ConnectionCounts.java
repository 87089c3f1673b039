package io.castellan.server.amqp.frontend;

import io.castellan.server.amqp.frontend.ConnectionInfo.ChannelInfo;
import java.util.List;

/**
 * The part of a {@link ConnectionInfo} that the statistics sample every few seconds.
 *
 * @param protocol the label of its metrics
 * @param channels only the listed ones
 */
public record ConnectionCounts(
    String id,
    String vhost,
    String protocol,
    long receivedBytes,
    long sentBytes,
    long publishers,
    int consumers,
    List<ChannelInfo> channels) {
  public static ConnectionCounts of(ConnectionInfo info) {
    return new ConnectionCounts(
        info.id(),
        info.vhost(),
        label(info.protocol()),
        info.receivedBytes(),
        info.sentBytes(),
        info.channels().stream().filter(channel -> channel.traffic().publish() > 0).count(),
        info.channels().stream().mapToInt(channel -> channel.consumers().size()).sum(),
        info.channels().stream().filter(ChannelInfo::isListed).toList());
  }

  private static String label(String protocol) {
    if (protocol.contains("MQTT")) {
      return "mqtt" + protocol.replaceAll("\\D", "");
    }
    return (protocol.contains("STOMP") ? ClientKind.STOMP : ClientKind.AMQP).protocol();
  }
}
