package io.castellan.server.amqp.frontend;

import io.castellan.server.amqp.frontend.ConnectionInfo.ChannelInfo;
import java.util.List;

/**
 * The part of a {@link ConnectionInfo} that the statistics sample every few seconds.
 *
 * @param channels only the listed ones
 */
public record ConnectionCounts(
    String id,
    String vhost,
    long receivedBytes,
    long sentBytes,
    int consumers,
    List<ChannelInfo> channels) {
  public static ConnectionCounts of(ConnectionInfo info) {
    return new ConnectionCounts(
        info.id(),
        info.vhost(),
        info.receivedBytes(),
        info.sentBytes(),
        info.channels().stream().mapToInt(channel -> channel.consumers().size()).sum(),
        info.channels().stream().filter(ChannelInfo::isListed).toList());
  }
}
