package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.wire.Tagged;
import java.util.List;

/**
 * A snapshot of an open connection, for the management API.
 *
 * @param id what its exclusive queues have as their owner
 * @param state running, flow, blocking or blocked, as in RabbitMQ
 * @param tlsProtocol empty without TLS
 */
public record ConnectionInfo(
    String id,
    String name,
    String node,
    String vhost,
    String user,
    String mechanism,
    String host,
    int port,
    String peerHost,
    int peerPort,
    String state,
    String tlsProtocol,
    String tlsCipher,
    String peerSubject,
    int channelMax,
    int frameMax,
    int heartbeatSeconds,
    long connectedAtMs,
    long receivedBytes,
    long sentBytes,
    FieldTable clientProperties,
    List<ChannelInfo> channels,
    @Tagged(1) String protocol) {
  public ConnectionInfo {
    protocol = protocol.isEmpty() ? "AMQP 0-9-1" : protocol; // Release 0.4 has no other.
  }

  public long listedChannels() {
    return channels.stream().filter(ChannelInfo::isListed).count();
  }

  public record ChannelInfo(
      int number,
      boolean confirms,
      boolean transactional,
      int prefetch,
      int globalPrefetch,
      int unacked,
      int unconfirmed,
      int uncommitted,
      int uncommittedAcks,
      Traffic traffic,
      List<ConsumerInfo> consumers) {
    /** Returns false for what stands for a whole MQTT connection, which has no channels. */
    public boolean isListed() {
      return number != 0;
    }
  }

  public record ConsumerInfo(
      long id,
      String tag,
      String queue,
      boolean ackRequired,
      boolean exclusive,
      int prefetch,
      FieldTable arguments) {}

  /** Counts of messages, with the meanings of RabbitMQ's {@code message_stats}. */
  public record Traffic(
      long publish,
      long confirm,
      long returnUnroutable,
      long dropUnroutable,
      long deliver,
      long deliverNoAck,
      long get,
      long getNoAck,
      long getEmpty,
      long redeliver,
      long ack) {
    Traffic plus(Traffic o) {
      return new Traffic(
          publish + o.publish,
          confirm + o.confirm,
          returnUnroutable + o.returnUnroutable,
          dropUnroutable + o.dropUnroutable,
          deliver + o.deliver,
          deliverNoAck + o.deliverNoAck,
          get + o.get,
          getNoAck + o.getNoAck,
          getEmpty + o.getEmpty,
          redeliver + o.redeliver,
          ack + o.ack);
    }
  }
}
