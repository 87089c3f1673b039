package io.castellan.server.amqp.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.TopicBridge;
import io.castellan.server.amqp.definition.Definition.Queue;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Names the topics of queues. The mapping is a stored format. */
final class StreamTopicNames {

  /** No client can give a queue this prefix, so a plain name never equals an escaped one. */
  private static final String ESCAPED = "amq.";

  private static final int MAX_LENGTH = 249;
  private static final int HASH_BYTES = 16;
  private static final Pattern LEGAL =
      Pattern.compile("(?!\\.{1,2}$)[\\w.-]{1," + MAX_LENGTH + "}");

  private StreamTopicNames() {}

  /** Returns the topic that a queue's arguments name, or null. */
  static @Nullable String explicit(Queue queue) {
    FieldValue argument = queue.arguments().get(TopicBridge.TOPIC_ARGUMENT);
    return argument == null ? null : argument.asString();
  }

  /** Returns whether a name is kept for Kafka's own topics, or for the streams of some vhost. */
  static boolean isReserved(String topic) {
    return topic.startsWith("__") || topic.replace('_', '.').startsWith(ESCAPED);
  }

  /** Returns whether the brokers or the schema registry keep their state under such a name. */
  static boolean isInternal(String topic) {
    return topic.startsWith("__") || topic.equals("_schemas");
  }

  /** Returns whether a topic has an escaped name of this vhost. */
  static boolean isOfVhost(String topic, String vhost) {
    return topic.startsWith(escaped(vhost, ""));
  }

  static boolean isOfAnotherVhost(String topic, String vhost) {
    return topic.startsWith(ESCAPED)
        && topic.indexOf('.', ESCAPED.length()) > 0
        && !isOfVhost(topic, vhost);
  }

  static boolean isLegal(String topic) {
    return LEGAL.matcher(topic).matches();
  }

  /** Returns a stream's own name if it can be that of its topic, or else the escaped name. */
  static String of(String vhost, String name) {
    return vhost.equals("/") && isLegal(name) && !isReserved(name) ? name : escaped(vhost, name);
  }

  /** Returns {@code amq.VHOST.NAME}, which has no underscore and so collides with no other. */
  static String escaped(String vhost, String name) {
    return shorten(ESCAPED + escape(vhost).replace(".", "-2e") + "." + escape(name));
  }

  /** Returns a name for a stream whose usual one is still taken by a deleted stream's topic. */
  static String numbered(Queue queue) {
    return shorten(escaped(queue.vhost(), queue.name()) + "-n" + queue.id());
  }

  private static String shorten(String topic) {
    if (topic.length() <= MAX_LENGTH) {
      return topic;
    }
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(topic.getBytes(UTF_8));
      String suffix = "-h" + HexFormat.of().formatHex(hash, 0, HASH_BYTES);
      return topic.substring(0, MAX_LENGTH - suffix.length()) + suffix;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns whether Kafka refuses to have both: to it, a dot and an underscore are the same. */
  static boolean collide(String first, String second) {
    return first.length() == second.length()
        && !first.equals(second)
        && first.replace('.', '_').equals(second.replace('.', '_'));
  }

  private static String escape(String text) {
    StringBuilder escaped = new StringBuilder();
    for (byte next : RecordMapper.bytes(text)) {
      if (next == '.' || (next > 0 && Character.isLetterOrDigit(next))) {
        escaped.append((char) next);
      } else {
        escaped.append('-').append(next == '-' ? "-" : HexFormat.of().toHexDigits(next));
      }
    }
    return escaped.toString();
  }
}
