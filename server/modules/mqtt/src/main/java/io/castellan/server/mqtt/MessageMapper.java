package io.castellan.server.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.Origin;
import io.castellan.server.lane.Clock;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Maps publications to the messages of queues and back. Thread-safe.
 *
 * <p>The properties of a message's origin are a stored format: the length of the fixed fields, the
 * QoS, the retain flag, the expiry time, the subscription identifier if it is a replay, a hash of
 * the shared subscription that it is for or 0, and then the forwarded properties. A later release
 * may add fixed fields.
 */
final class MessageMapper {
  /** In place of a subscription identifier, for a message that is not a retained one's replay. */
  static final int LIVE = -1;

  private static final int EXPIRY_AT = 3;
  private static final int REPLAY_AT = EXPIRY_AT + Long.BYTES;
  private static final int SHARE_AT = REPLAY_AT + Integer.BYTES;
  private static final int FIXED_BYTES = SHARE_AT + Integer.BYTES;

  private final MqttConfig config;
  private final MqttTopics topics;
  private final Clock clock;

  MessageMapper(MqttConfig config, MqttTopics topics, Clock clock) {
    this.config = config;
    this.topics = topics;
    this.clock = clock;
  }

  /** Returns a client's message. See {@link Origin#publishId}. */
  Message published(Publication publication, String clientId, long publishId) {
    Message message = toMessage(publication, LIVE, publishId);
    return config.annotatesClientId()
        ? message.withHeader("x-opt-mqtt-client-id", FieldValue.of(clientId))
        : message;
  }

  /** Returns the copy of a retained message for a subscription, whose identifier may be 0. */
  Message replay(Publication publication, int subscriptionId) {
    return toMessage(publication, subscriptionId, 0);
  }

  /** Returns the copy of a published message for a shared subscription. */
  static Message forShare(Message message, String name) {
    Origin origin = requireNonNull(message.origin());
    byte[] own = ByteBuffer.wrap(origin.properties().clone()).putInt(SHARE_AT, hash(name)).array();
    return message.withOrigin(
        new Origin(
            origin.topic(), own, origin.publishId() == 0 ? 0 : origin.publishId() ^ hash(name)));
  }

  /** Returns whether a message is the copy for a subscription that matches it. */
  static boolean isFor(Message message, MqttSubscription subscription) {
    Origin origin = message.origin();
    int share = origin == null ? 0 : ByteBuffer.wrap(origin.properties()).getInt(SHARE_AT);
    return share == (subscription.isShared() ? hash(subscription.name()) : 0);
  }

  private static int hash(String name) {
    CRC32C checksum = new CRC32C();
    checksum.update(name.getBytes(UTF_8));
    return (int) checksum.getValue();
  }

  private Message toMessage(Publication publication, int replayId, long publishId) {
    String topic = publication.topic();
    long expiresAtMs = publication.expiresAtMs();
    long ttlMs =
        expiresAtMs == Publication.NEVER
            ? Message.NO_TTL
            : Math.min(Arguments.MAX_TTL_MS, 1000 * MqttPackets.secondsLeft(publication, clock));
    ByteBuffer own = ByteBuffer.allocate(FIXED_BYTES + publication.properties().length);
    own.put((byte) FIXED_BYTES)
        .put((byte) publication.qos())
        .put((byte) (publication.retain() ? 1 : 0));
    own.putLong(expiresAtMs).putInt(replayId).putInt(0).put(publication.properties());
    return new Message(
        config.exchange(),
        topics.key(topic),
        topic.indexOf('.') < 0 ? List.of() : List.of(topics.levelKey(topic)),
        ForwardedProperties.toAmqp(publication, ttlMs, topics, clock).toBytes(),
        publication.payload(),
        publication.qos() > 0,
        -1,
        ttlMs,
        false,
        false,
        new Origin(topic, own.array(), publishId));
  }

  /** Returns null for another protocol's message whose routing key is not a valid topic. */
  @Nullable Publication toPublication(Message message) {
    Origin origin = message.origin();
    if (origin != null) {
      byte[] own = origin.properties();
      // A dead letter has lost its expiry.
      long expiresAtMs =
          message.hasDied() ? Publication.NEVER : ByteBuffer.wrap(own).getLong(EXPIRY_AT);
      return new Publication(
          origin.topic(),
          message.body(),
          own[1],
          own[2] != 0,
          expiresAtMs,
          Arrays.copyOfRange(own, own[0], own.length));
    }
    String topic = topics.topic(message.routingKey());
    if (!MqttTopics.isTopic(topic) || !ForwardedProperties.isText(topic)) {
      return null;
    }
    return new Publication(
        topic,
        message.body(),
        message.persistent() ? 1 : 0,
        false,
        Publication.NEVER, // How much is left of its expiration is not known.
        ForwardedProperties.fromAmqp(message, topics));
  }

  /** Returns the subscription identifier of a {@link #replay}, or {@link #LIVE}. */
  static int replayId(Message message) {
    Origin origin = message.origin();
    return origin == null || message.hasDied()
        ? LIVE
        : ByteBuffer.wrap(origin.properties()).getInt(REPLAY_AT);
  }
}
