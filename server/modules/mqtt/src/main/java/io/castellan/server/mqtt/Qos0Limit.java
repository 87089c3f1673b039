package io.castellan.server.mqtt;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.SocketOutput;
import io.castellan.server.amqp.relay.Relay;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Bounds the queue of a clean session's QoS 0 subscriptions, by emptying it. */
final class Qos0Limit {
  private static final Logger log = LoggerFactory.getLogger(Qos0Limit.class);
  private static final long STALL_MS = 2000;

  /** A client that is still reading may be this many times further behind, as after a burst. */
  private static final int READING_FACTOR = 100;

  private static final int BYTES_PER_MESSAGE = 256 * 1024;

  private final MqttContext context;
  private long sentBytes = -1;
  private long progressMs;

  Qos0Limit(MqttContext context) {
    this.context = context;
  }

  void tick(long nowMs) {
    SocketOutput output = context.client().output;
    if (output.isWritable() || output.sentBytes() != sentBytes) {
      sentBytes = output.sentBytes();
      progressMs = nowMs;
    }
    long limit = context.front().config.mailboxSoftLimit();
    Queue queue = output.isWritable() || limit == 0 ? null : context.queue(0);
    if (queue == null || queue.durable()) {
      return;
    }
    long maxMessages = nowMs - progressMs >= STALL_MS ? limit : READING_FACTOR * limit;
    Relay relay = context.client().worker.relay();
    relay
        .stats(queue, false)
        .thenAccept(stats -> {
          if (stats.ready() > maxMessages || stats.readyBytes() > BYTES_PER_MESSAGE * limit) {
            log.warn(
                "Dropping QoS 0 messages that an MQTT client reads too slowly clientId={} messages={}",
                context.session().id.clientId(),
                stats.ready());
            relay.purge(queue);
          }
        });
  }
}
