package io.castellan.server.amqp.stream;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.catalog.PlacedTopics;
import io.castellan.server.amqp.catalog.core.RackSpread;
import io.castellan.server.amqp.catalog.core.TopicView;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Policies;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Works out the config and the replicas of a topic that a stream has created. */
public final class StreamTopicConfigs {
  private static final Pattern AGE = Pattern.compile("(\\d{1,9})([YMDhms])");
  private static final long DAY_MS = 86_400_000;
  private static final long DEFAULT_SEGMENT_BYTES = 500_000_000;

  /** Room for a message's properties as record headers. */
  private static final int HEADER_BYTES = 1 << 20;

  private StreamTopicConfigs() {}

  /** Parses an age such as {@code 7D}. Returns -1 if it is not one. */
  public static long ageMs(@Nullable String text) {
    Matcher age = AGE.matcher(String.valueOf(text));
    if (!age.matches()) {
      return -1;
    }
    long unitMs =
        switch (age.group(2)) {
          case "Y" -> 365 * DAY_MS;
          case "M" -> 30 * DAY_MS;
          case "D" -> DAY_MS;
          case "h" -> 3_600_000;
          case "m" -> 60_000;
          default -> 1000;
        };
    return Math.min(Long.parseLong(age.group(1)), Long.MAX_VALUE / unitMs) * unitMs;
  }

  /** Returns the size of the largest record that a stream writes or a reader decompresses. */
  static int maxRecordBytes(AmqpBroker broker) {
    return (int) broker.config().maxMessageSize() + HEADER_BYTES;
  }

  /** Returns what the stream's arguments and policies ask for. */
  static Map<String, String> of(AmqpBroker broker, Queue queue) {
    FieldTable policy = Policies.effective(broker.definitions(), queue);
    long retentionMs =
        Stream.of(queue.arguments().get("x-max-age"), policy.get("max-age"))
            .mapToLong(age -> age == null ? -1 : ageMs(age.asString()))
            .filter(ageMs -> ageMs >= 0)
            .min()
            .orElse(-1);
    long retentionBytes = number(Policies.resolve(queue, policy, "max-length-bytes"), -1);
    long segmentBytes =
        number(
            Policies.resolve(queue, policy, "stream-max-segment-size-bytes"),
            DEFAULT_SEGMENT_BYTES);
    // Kafka refuses a batch that is larger than a segment.
    segmentBytes = Math.max(maxRecordBytes(broker), Math.min(Integer.MAX_VALUE, segmentBytes));
    Map<String, String> config = new TreeMap<>();
    config.put("retention.ms", Long.toString(retentionMs));
    config.put("retention.bytes", Long.toString(retentionBytes));
    config.put("segment.bytes", Long.toString(segmentBytes));
    config.put("max.message.bytes", Integer.toString(maxRecordBytes(broker)));
    config.put("cleanup.policy", "delete");
    config.put("unclean.leader.election.enable", "false");
    return config;
  }

  /** Returns a majority of the replicas; but of two, either one may fail. */
  static String minInSync(int replicas) {
    return Integer.toString(TopicView.Kind.STREAM.minInSync(replicas));
  }

  /** Returns the replicas of a new stream, with this node first unless it is cordoned. */
  static List<Integer> replicas(AmqpBroker broker, Queue queue) {
    LogCluster cluster = broker.cluster();
    List<Integer> candidates =
        new ArrayList<>(broker.members().running().stream().map(Member::brokerId).toList());
    candidates.removeIf(id -> cluster.registration(id).cordoned());
    IntFunction<String> rack = id -> cluster.registration(id).rack();
    boolean here = candidates.isEmpty() || candidates.contains(cluster.brokerId());
    return RackSpread.fill(
        here ? List.of(cluster.brokerId()) : List.of(),
        RackSpread.rotate(candidates, Long.hashCode(queue.id()), rack),
        PlacedTopics.streamReplicas(queue),
        rack);
  }

  private static long number(@Nullable FieldValue value, long absent) {
    Long number = value == null ? null : value.asLong();
    return number == null || number < 0 ? absent : number;
  }
}
