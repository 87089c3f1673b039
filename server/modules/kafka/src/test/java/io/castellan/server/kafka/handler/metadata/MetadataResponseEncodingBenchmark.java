package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.netty.buffer.PooledByteBufAllocator;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Measures the CPU time to encode a Metadata response for a cluster of 10,000 partitions, with and
 * without the cache. It is a standalone program, not a test.
 */
final class MetadataResponseEncodingBenchmark {
  private static final int PARTITIONS = 10_000;
  private static final int VERSION = 12;
  private static final int ROUNDS = 5;
  private static final long ROUND_NANOS = 100_000_000;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final Codec<Metadata.Response> CODEC =
      Codecs.compiling(Runnable::run, Codecs.HOT_AFTER).of(Metadata.Response.class, VERSION);

  private MetadataResponseEncodingBenchmark() {}

  public static void main(String[] args) {
    System.out.printf(
        "%-44s %10s %10s%n", PARTITIONS + " partitions, µs per response", "uncached", "cached");
    for (int topics : new int[] {100, 1000, 10_000}) {
      ClusterImage image = image(topics);
      EncodedTopicMetadataCache cache = new EncodedTopicMetadataCache();
      TopicMetadataBuilder builder = new TopicMetadataBuilder(image, "PLAINTEXT", VERSION);
      print("all " + topics + " topics", () -> cache.all(builder));
      List<Record> all = new ArrayList<>(image.topics().values());
      print("all topics by name", () -> cache.selected(builder, all));
      print("one topic", () -> cache.selected(builder, all.subList(0, 1)));
    }
  }

  private static void print(String label, Supplier<List<Topic>> topics) {
    System.out.printf(
        Locale.ROOT,
        "%-44s %10.2f %10.2f%n",
        label,
        micros(() -> new ArrayList<>(topics.get())),
        micros(topics));
  }

  private static double micros(Supplier<List<Topic>> topics) {
    double best = Double.MAX_VALUE;
    for (int round = 0; round < ROUNDS; round++) {
      long start = THREADS.getCurrentThreadCpuTime();
      int count = 0;
      long nanos;
      do {
        encodeResponse(topics.get());
        count++;
        nanos = THREADS.getCurrentThreadCpuTime() - start;
      } while (nanos < ROUND_NANOS);
      best = Math.min(best, nanos / 1e3 / count);
    }
    return best;
  }

  private static void encodeResponse(List<Topic> topics) {
    OutboundFrame.response(
            PooledByteBufAllocator.DEFAULT,
            ApiKey.METADATA,
            (short) VERSION,
            1,
            CODEC,
            new Metadata.Response(
                0, List.of(), "c", 1, topics, AuthorizedOperations.OMITTED, (short) 0))
        .release();
  }

  private static ClusterImage image(int topics) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    for (int i = 0; i < topics; i++) {
      delta.putTopic(
          new TopicImage(
              "topic-" + i,
              new Uuid(i, i),
              IntStream.range(0, PARTITIONS / topics)
                  .mapToObj(p -> new PartitionImage(p, 1, 5, List.of(1, 2, 3), List.of(1, 2, 3), 9))
                  .toList()));
    }
    delta.setBrokers(Map.of(1, broker(1), 2, broker(2), 3, broker(3)));
    return ClusterImage.empty("c").apply(delta);
  }

  private static BrokerImage broker(int id) {
    return new BrokerImage(
        id, -1, List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "host", 9092)), null);
  }
}
