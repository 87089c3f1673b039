package io.castellan.server.amqp.management;

import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.frontend.ConnectionInfo.Traffic;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.wire.WireId;
import java.util.List;

/** A group of numbers that an object has, with RabbitMQ's names for them. */
enum StatGroup {
  /** Of a queue, a vhost or the cluster. */
  @WireId("LENGTHS")
  LENGTHS("messages messages_ready messages_unacknowledged"),
  @WireId("QUEUE")
  QUEUE("publish deliver_get redeliver ack"),
  /** Of a vhost or the cluster, as are the objects. */
  @WireId("TRAFFIC")
  TRAFFIC(StatGroup.TRAFFIC_NAMES),
  @WireId("OBJECTS")
  OBJECTS("connections channels consumers"),
  @WireId("CHURN")
  CHURN(
      "connection_created connection_closed channel_created channel_closed queue_created queue_deleted queue_declared"),
  @WireId("EXCHANGE")
  EXCHANGE("publish_in publish_out"),
  @WireId("CONNECTION")
  CONNECTION("recv_oct send_oct"),
  @WireId("CHANNEL")
  CHANNEL(StatGroup.TRAFFIC_NAMES);

  private static final String TRAFFIC_NAMES =
      "publish confirm return_unroutable drop_unroutable deliver deliver_no_ack get get_no_ack get_empty redeliver ack deliver_get";

  /** An object's numbers. A vhost has an empty name, and the cluster an empty vhost too. */
  record Key(StatGroup stat, String vhost, String name) {}

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> names;

  StatGroup(String names) {
    this.names = List.of(names.split(" "));
  }

  List<String> names() {
    return names;
  }

  Key of(String vhost, String name) {
    return new Key(this, vhost, name);
  }

  Key ofVhost(String vhost) {
    return of(vhost, "");
  }

  Key ofCluster() {
    return of("", "");
  }

  static long[] lengths(QueueStats queue) {
    return new long[] {queue.messages(), queue.ready(), queue.unacked()};
  }

  static long[] totals(QueueStats queue) {
    return new long[] {queue.published(), queue.delivered(), queue.redelivered(), queue.acked()};
  }

  static long[] totals(ConnectionInfo connection) {
    return new long[] {connection.receivedBytes(), connection.sentBytes()};
  }

  static long[] totals(Traffic t) {
    return new long[] {
      t.publish(),
      t.confirm(),
      t.returnUnroutable(),
      t.dropUnroutable(),
      t.deliver(),
      t.deliverNoAck(),
      t.get(),
      t.getNoAck(),
      t.getEmpty(),
      t.redeliver(),
      t.ack(),
      t.deliver() + t.deliverNoAck() + t.get() + t.getNoAck()
    };
  }
}
