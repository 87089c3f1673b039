package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.ErrorCounts;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.castellan.kafka.protocol.schema.WrittenList;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.util.IllegalReferenceCountException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Caches the encoded topic entries of Metadata responses, because hundreds of clients request the
 * same metadata at once after a broker fails. Thread-safe.
 *
 * <p>Entries are cached per listener and API version. A topic is encoded on first use, and again
 * only after it changes or the set of live brokers does. The list of all topics is one buffer that
 * all responses share, so slow clients do not each hold a copy.
 *
 * <p>The cache is lock-free: two threads that miss the same topic both encode it, and one result is
 * kept. The shared buffer is released when it is replaced, but responses in flight retain it. The
 * garbage collector frees the last buffer, and any that is leaked by a response that fails to
 * encode.
 */
final class EncodedTopicMetadataCache {
  /**
   * The maximum number of (listener, Metadata version) pairs for which encoded topics are cached.
   * Exceeding it clears the cache.
   */
  private static final int MAX_CACHE_KEYS = 16;

  /**
   * The cache key. Clients that use the same listener and Metadata version get identical topic
   * entries.
   */
  private record CacheKey(String listener, int version) {}

  private record EncodedTopic(TopicImage topic, byte[] bytes, ErrorCounts errors) {}

  private record EncodedTopicList(
      Map<String, TopicImage> topics, ByteBuf bytes, ErrorCounts errors) {
    /**
     * Returns a retained duplicate of the buffer with the encoded topics, or null if that buffer
     * has already been released.
     */
    @Nullable ByteBuf retainedDuplicateOrNull() {
      try {
        return bytes.retainedDuplicate();
      } catch (IllegalReferenceCountException replaced) {
        return null;
      }
    }
  }

  /** Allocates buffers that are freed on release, or otherwise by the garbage collector. */
  private final ByteBufAllocator buffers = new UnpooledByteBufAllocator(true, true, false);

  private final Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
  private final ConcurrentHashMap<CacheKey, CacheEntry> entries = new ConcurrentHashMap<>();

  /** Returns the topic list of a Metadata response for all topics. */
  List<Topic> all(TopicMetadataBuilder builder) {
    return new WrittenList<>() {
      private @Nullable List<TopicImage> images;

      @Override
      public int size() {
        return builder.image().topics().size();
      }

      @Override
      public Topic get(int index) {
        if (images == null) {
          images = List.copyOf(builder.image().topics().values());
        }
        return builder.topic(images.get(index), AuthorizedOperations.OMITTED);
      }

      @Override
      protected void writeElements(WireWriter out) {
        entryFor(builder).writeAll(builder, out);
      }
    };
  }

  /**
   * Returns the topic list of a Metadata response for the given topics.
   *
   * @param topics for each topic, either a {@link TopicImage}, whose encoding is cached and shared
   *     by all clients, or a {@link Topic} that was built for this client
   */
  List<Topic> selected(TopicMetadataBuilder builder, List<Record> topics) {
    return new WrittenList<>() {
      @Override
      public int size() {
        return topics.size();
      }

      @Override
      public Topic get(int index) {
        return topics.get(index) instanceof TopicImage image
            ? builder.topic(image, AuthorizedOperations.OMITTED)
            : (Topic) topics.get(index);
      }

      @Override
      protected void writeElements(WireWriter out) {
        CacheEntry entry = entryFor(builder);
        for (Record topic : topics) {
          if (topic instanceof TopicImage image) {
            EncodedTopic encoded = entry.encodedTopic(builder, image);
            out.buffer().writeBytes(encoded.bytes);
            out.errorCounts().addAll(encoded.errors);
          } else {
            codecs.of(Topic.class, builder.version()).write((Topic) topic, out);
          }
        }
      }
    };
  }

  private CacheEntry entryFor(TopicMetadataBuilder builder) {
    CacheKey key = new CacheKey(builder.listener(), builder.version());
    CacheEntry cached = entries.get(key);
    if (cached != null && cached.isValidFor(builder.image())) {
      return cached;
    }
    if (cached == null && entries.size() >= MAX_CACHE_KEYS) {
      entries.keySet().forEach(this::evict);
    }
    CacheEntry created = new CacheEntry(builder.image().brokers());
    CacheEntry previous = entries.put(key, created);
    if (previous != null) {
      previous.release();
    }
    return created;
  }

  private void evict(CacheKey key) {
    CacheEntry evicted = entries.remove(key);
    if (evicted != null) {
      evicted.release();
    }
  }

  /**
   * The encoded topic metadata that is cached for one listener and one Metadata version. It is
   * valid as long as the live brokers do not change.
   */
  private final class CacheEntry {
    private final Map<Integer, BrokerImage> brokers;
    private final ConcurrentHashMap<String, EncodedTopic> encodedTopics = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable EncodedTopicList> allTopics = new AtomicReference<>();

    CacheEntry(Map<Integer, BrokerImage> brokers) {
      this.brokers = brokers;
    }

    /**
     * Returns whether this cached topic metadata is still usable. It becomes unusable when the live
     * brokers change, or when topic deletions leave the cache with more topics than the cluster
     * has.
     */
    @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
    boolean isValidFor(ClusterImage image) {
      return brokers == image.brokers() && encodedTopics.size() <= image.topics().size();
    }

    EncodedTopic encodedTopic(TopicMetadataBuilder builder, TopicImage topic) {
      EncodedTopic encoded = encodedTopics.get(topic.name());
      if (encoded == null || !encoded.topic.equals(topic)) {
        encoded = encode(builder, topic);
        encodedTopics.put(topic.name(), encoded);
      }
      return encoded;
    }

    private EncodedTopic encode(TopicMetadataBuilder builder, TopicImage topic) {
      Codec<Topic> codec = codecs.of(Topic.class, builder.version());
      WireWriter out = new WireWriter(buffers.heapBuffer(codec.expectedBytes()));
      try {
        codec.write(builder.topic(topic, AuthorizedOperations.OMITTED), out);
        return new EncodedTopic(topic, ByteBufUtil.getBytes(out.buffer()), out.errorCounts());
      } finally {
        out.buffer().release();
      }
    }

    /** Writes the entries of all topics, as one shared buffer. */
    @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
    void writeAll(TopicMetadataBuilder builder, WireWriter out) {
      EncodedTopicList list = allTopics.get();
      ByteBuf shared =
          list != null && list.topics == builder.image().topics()
              ? list.retainedDuplicateOrNull()
              : null;
      if (list == null || shared == null) {
        list = encodeAll(builder);
        shared = list.bytes.retainedDuplicate();
        release(allTopics.getAndSet(list));
      }
      out.writeShared(shared);
      out.errorCounts().addAll(list.errors);
    }

    private EncodedTopicList encodeAll(TopicMetadataBuilder builder) {
      Map<String, TopicImage> topics = builder.image().topics();
      List<byte[]> all = new ArrayList<>(topics.size());
      ErrorCounts errors = new ErrorCounts();
      int size = 0;
      for (TopicImage topic : topics.values()) {
        EncodedTopic encoded = encodedTopic(builder, topic);
        all.add(encoded.bytes);
        errors.addAll(encoded.errors);
        size = Math.addExact(size, encoded.bytes.length);
      }
      ByteBuf bytes = buffers.directBuffer(size, size);
      all.forEach(bytes::writeBytes);
      return new EncodedTopicList(topics, bytes, errors);
    }

    void release() {
      release(allTopics.getAndSet(null));
    }

    private static void release(@Nullable EncodedTopicList replaced) {
      if (replaced != null) {
        replaced.bytes.release();
      }
    }
  }
}
