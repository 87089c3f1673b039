package io.castellan.server.kafka.group.classic;

import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.message.ConsumerProtocol;
import io.castellan.kafka.protocol.schema.Codecs;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Extracts the subscribed topics from the member metadata of a classic consumer group. */
final class ClassicSubscriptionParser {
  private static final Codecs CODECS = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);

  private ClassicSubscriptionParser() {}

  /**
   * Returns the topics of all members, or null if the protocol type is not "consumer" or a
   * subscription cannot be parsed.
   */
  static @Nullable Set<String> topicsOf(PersistedClassicGroup group) {
    if (!group.protocolType().equals("consumer")) {
      return null;
    }
    Set<String> topics = new HashSet<>();
    for (PersistedClassicGroup.StoredMember member : group.members()) {
      List<String> memberTopics = topicsOf(member.subscription().asByteBuf().nioBuffer());
      if (memberTopics == null) {
        return null;
      }
      topics.addAll(memberTopics);
    }
    return topics;
  }

  /**
   * Parses a subscription as version 0, a prefix of all versions. Some clients declare a later
   * version but send only the version 0 fields.
   */
  private static @Nullable List<String> topicsOf(ByteBuffer subscription) {
    if (subscription.remaining() < Short.BYTES) {
      return null;
    }
    ByteBuf in = Unpooled.wrappedBuffer(subscription);
    int version = in.readShort();
    if (version < 0) {
      return null;
    }
    try {
      return CODECS.of(ConsumerProtocol.Subscription.class, (short) 0).read(in).topics();
    } catch (DecodeException e) {
      return null;
    }
  }
}
