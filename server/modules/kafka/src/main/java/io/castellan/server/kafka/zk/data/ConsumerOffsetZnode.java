package io.castellan.server.kafka.zk.data;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The znodes {@code /consumers/<group>/offsets/<topic>/<partition>}, which store the offsets of
 * Kafka 0.8 consumers as decimal text. Those consumers write them directly or through OffsetCommit
 * v0.
 */
public final class ConsumerOffsetZnode {
  private static final String CONSUMERS = "/consumers";

  private ConsumerOffsetZnode() {}

  public static String path(String group, String topic, int partition) {
    return CONSUMERS + "/" + group + "/offsets/" + topic + "/" + partition;
  }

  /**
   * Returns the paths of all ancestors of a group's offset znodes for one topic, starting with
   * {@code /consumers}.
   */
  public static List<String> parents(String group, String topic) {
    String groupPath = CONSUMERS + "/" + group;
    return List.of(CONSUMERS, groupPath, groupPath + "/offsets", groupPath + "/offsets/" + topic);
  }

  public static byte[] encode(long offset) {
    return Long.toString(offset).getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Parses the committed offset in a consumer offset znode.
   *
   * @param path the znode's path, for error messages
   * @throws MalformedKafkaZnodeException if the data is not a number
   */
  public static long decode(String path, byte @Nullable [] data) {
    String text = data == null ? "nothing" : new String(data, StandardCharsets.UTF_8).strip();
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new MalformedKafkaZnodeException(path, "found " + text + ", expected an offset");
    }
  }
}
