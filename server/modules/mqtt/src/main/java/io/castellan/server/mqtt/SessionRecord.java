package io.castellan.server.mqtt;

import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.logs.Fragments;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored format of a session. Its subscriptions are the bindings of its queues.
 *
 * @param node the broker id of the node that holds the session
 * @param incarnation that node's run, or 0 if no node holds it
 * @param closedAtMs when its last connection ended, or {@link #CONNECTED}
 * @param queues the ids of its durable queues, without one of which the session is lost
 * @param imported whether its bindings came from RabbitMQ, whose keys do not say what was a dot
 */
record SessionRecord(
    int node,
    long incarnation,
    long closedAtMs,
    long expirySeconds,
    List<Long> queues,
    boolean imported,
    String user,
    @Tagged(1) @Nullable Will will) {
  static final long CONNECTED = Long.MAX_VALUE;

  private static final RecordCodec<SessionRecord> CODEC = new RecordCodec<>(SessionRecord.class);

  /**
   * A will, which is sent with the permissions of the session's user at an address.
   *
   * @param message as if it had been published at the time 0
   */
  record Will(Publication message, long delaySeconds, String address) {}

  static SessionRecord of(ClientState state) {
    return CODEC.fromBytes(Fragments.unescape(state.value()));
  }

  ClientState toState(SessionId id, long token) {
    return new ClientState(
        id.vhost(), SessionId.TABLE, id.clientId(), token, Fragments.escape(CODEC.toBytes(this)));
  }

  SessionRecord heldBy(int newNode, long newIncarnation) {
    return new SessionRecord(
        newNode, newIncarnation, closedAtMs, expirySeconds, queues, imported, user, will);
  }

  SessionRecord closedAt(long nowMs) {
    return new SessionRecord(
        node,
        incarnation,
        Math.min(closedAtMs, nowMs),
        expirySeconds,
        queues,
        imported,
        user,
        will);
  }

  SessionRecord with(long newExpirySeconds, @Nullable Will newWill) {
    return new SessionRecord(
        node, incarnation, closedAtMs, newExpirySeconds, queues, imported, user, newWill);
  }

  SessionRecord withQueues(List<Queue> all) {
    List<Long> ids = all.stream().filter(Queue::durable).map(Queue::id).toList();
    return new SessionRecord(
        node, incarnation, closedAtMs, expirySeconds, ids, imported, user, will);
  }

  /** Returns when a closed session ends. */
  long endsAtMs() {
    return expirySeconds == MqttConfig.FOREVER ? Long.MAX_VALUE : closedAtMs + 1000 * expirySeconds;
  }

  /** Returns when a closed session's will is due (MQTT-3.1.2-8), or without one when it ends. */
  long dueMs() {
    return will == null
        ? endsAtMs()
        : Math.min(endsAtMs(), closedAtMs + 1000 * will.delaySeconds());
  }
}
