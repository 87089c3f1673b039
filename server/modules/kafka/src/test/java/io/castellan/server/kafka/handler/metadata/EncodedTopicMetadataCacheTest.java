package io.castellan.server.kafka.handler.metadata;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that cached topic entries always equal freshly encoded ones. */
final class EncodedTopicMetadataCacheTest {
  private static final List<String> LISTENERS = List.of("INSIDE", "OUTSIDE");
  private static final int TOPICS = 10;

  /**
   * A buffer allocator with leak detection turned off, because leak detection records a stack trace
   * for every write.
   */
  private static final ByteBufAllocator BUFFERS = new UnpooledByteBufAllocator(true, true);

  private final Codecs codecs = Codecs.interpreted();
  private final EncodedTopicMetadataCache cache = new EncodedTopicMetadataCache();
  private ClusterImage image = ClusterImage.empty("c");

  @Test
  void cachedBytesMatchUncachedForEveryVersionAndListener() {
    change(delta -> IntStream.range(0, TOPICS).forEach(i -> delta.putTopic(topic("t" + i, 20, 1))));
    change(delta -> delta.setBrokers(brokers(broker(1, LISTENERS), broker(2, LISTENERS))));
    // Topic t7 gets a new leader and one more partition.
    change(delta -> delta.putTopic(topic("t7", 21, 2)));
    // Broker 2 fails and disappears from the metadata.
    change(delta -> delta.setBrokers(brokers(broker(1, LISTENERS))));
    change(delta -> delta.setBrokers(brokers(broker(1, LISTENERS), broker(2, List.of("INSIDE")))));
    change(delta -> delta.removeTopic("t8"));
    change(delta -> delta.putTopic(topic("t8", 20, 1))); // Topic t8 is re-created.
    change(delta -> IntStream.range(1, TOPICS).forEach(i -> delta.removeTopic("t" + i)));
    change(delta -> delta.putTopicConfig("t0", Map.of("retention.ms", "1")));
    change(delta -> delta.removeTopic("t0"));
  }

  private void change(Consumer<ClusterMetadataDelta> mutation) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    mutation.accept(delta);
    image = image.apply(delta);
    for (int version = 0; version <= ApiKey.METADATA.maxVersion(); version++) {
      for (String listener : LISTENERS) {
        TopicMetadataBuilder builder = new TopicMetadataBuilder(image, listener, version);
        List<Record> selected = new ArrayList<>(image.topics().values());
        selected.add(selected.size() / 2, unknown());
        // Compare twice: the first call encodes the changed topics, and the second call gets their
        // bytes from the cache.
        assertArrayEquals(
            uncachedBytes(version, cache.all(builder)), bytes(version, cache.all(builder)));
        assertArrayEquals(
            uncachedBytes(version, cache.all(builder)), bytes(version, cache.all(builder)));
        assertArrayEquals(
            uncachedBytes(version, cache.selected(builder, selected)),
            bytes(version, cache.selected(builder, selected)));
      }
    }
  }

  @Test
  void metadataResponsesShareEncodedTopicsUntilMetadataChanges() {
    change(delta -> IntStream.range(0, TOPICS).forEach(i -> delta.putTopic(topic("t" + i, 20, 1))));
    ByteBuf first = shared();
    ByteBuf second = shared();
    ByteBuf bytes = requireNonNull(first.unwrap());
    assertSame(bytes, second.unwrap());
    first.release();
    second.release();
    assertEquals(1, bytes.refCnt());

    change(delta -> delta.putTopic(topic("t1", 1, 1)));
    ByteBuf third = shared();
    assertNotSame(bytes, third.unwrap());
    assertEquals(0, bytes.refCnt());
    third.release();
  }

  /**
   * Encodes a Metadata response in the latest version, and returns the cached buffer of topics that
   * it shares with other responses.
   */
  private ByteBuf shared() {
    List<Object> parts = parts(13, cache.all(new TopicMetadataBuilder(image, "INSIDE", 13)));
    assertEquals(3, parts.size());
    ((ByteBuf) parts.get(0)).release();
    ((ByteBuf) parts.get(2)).release();
    return (ByteBuf) parts.get(1);
  }

  /**
   * Encodes a Metadata response with these topics without using the cache of encoded topic
   * metadata.
   */
  private byte[] uncachedBytes(int version, List<Topic> topics) {
    return bytes(version, new ArrayList<>(topics));
  }

  private byte[] bytes(int version, List<Topic> topics) {
    ByteBuf frame = BUFFERS.heapBuffer();
    for (Object part : parts(version, topics)) {
      frame.writeBytes((ByteBuf) part);
      ((ByteBuf) part).release();
    }
    byte[] bytes = new byte[frame.readableBytes()];
    frame.readBytes(bytes).release();
    return bytes;
  }

  private List<Object> parts(int version, List<Topic> topics) {
    List<Object> parts = new ArrayList<>();
    OutboundFrame.response(
            BUFFERS,
            ApiKey.METADATA,
            (short) version,
            7,
            codecs.of(Metadata.Response.class, version),
            new Metadata.Response(
                3, List.of(), "c", 1, topics, AuthorizedOperations.OMITTED, (short) 0))
        .transferTo(parts);
    return parts;
  }

  private static Topic unknown() {
    return new Topic(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code(),
        "unknown",
        Uuid.ZERO,
        false,
        List.of(),
        AuthorizedOperations.OMITTED);
  }

  private static TopicImage topic(String name, int partitions, int leader) {
    return new TopicImage(
        name,
        new Uuid(name.hashCode(), partitions),
        IntStream.range(0, partitions)
            .mapToObj(i -> new PartitionImage(i, leader, 5, List.of(1, 2), List.of(leader), 9))
            .toList());
  }

  private static BrokerImage broker(int id, List<String> listeners) {
    return new BrokerImage(
        id,
        -1,
        listeners.stream()
            .map(name -> new BrokerEndpoint(name, "PLAINTEXT", "host" + id, 9092))
            .toList(),
        null);
  }

  private static Map<Integer, BrokerImage> brokers(BrokerImage... live) {
    Map<Integer, BrokerImage> brokers = new HashMap<>();
    for (BrokerImage broker : live) {
      brokers.put(broker.id(), broker);
    }
    return brokers;
  }
}
