package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.castellan.kafka.protocol.schema.WrittenList;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.ResponseErrorCodeAccessor;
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

  private record EncodedTopic(TopicImage topic, byte[] bytes) {}

  private record EncodedTopicList(Map<String, TopicImage> topics, ByteBuf bytes) {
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

  /**
   * The topic list of a Metadata response that is built from cached entries. Only existing topics
   * that the client may describe are cached, so their error code is always NONE.
   */
  private abstract static class TopicList extends WrittenList<Topic>
      implements ResponseErrorCodeAccessor {
    @Override
    public short errorCode(int index) {
      return ErrorCode.NONE.code();
    }
  }

  /** Allocates buffers that are freed on release, or otherwise by the garbage collector. */
  private final ByteBufAllocator buffers = new UnpooledByteBufAllocator(true, true, false);

  private final Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
  private final ConcurrentHashMap<CacheKey, CacheEntry> entries = new ConcurrentHashMap<>();

  /** Returns the topic list of a Metadata response for all topics. */
  List<Topic> all(TopicMetadataBuilder builder) {
    return new TopicList() {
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
        out.writeShared(entryFor(builder).all(builder));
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
    return new TopicList() {
      @Override
      public short errorCode(int index) {
        return topics.get(index) instanceof Topic built
            ? built.errorCode()
            : super.errorCode(index);
      }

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
            out.buffer().writeBytes(entry.encodedTopic(builder, image));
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
    boolean isValidFor(ClusterImage image) {
      return brokers == image.brokers() && encodedTopics.size() <= image.topics().size();
    }

    byte[] encodedTopic(TopicMetadataBuilder builder, TopicImage topic) {
      EncodedTopic cached = encodedTopics.get(topic.name());
      if (cached != null && cached.topic.equals(topic)) {
        return cached.bytes;
      }
      byte[] bytes = write(builder, topic);
      encodedTopics.put(topic.name(), new EncodedTopic(topic, bytes));
      return bytes;
    }

    private byte[] write(TopicMetadataBuilder builder, TopicImage topic) {
      Codec<Topic> codec = codecs.of(Topic.class, builder.version());
      ByteBuf buffer = buffers.heapBuffer(codec.expectedBytes());
      try {
        codec.write(builder.topic(topic, AuthorizedOperations.OMITTED), buffer);
        return ByteBufUtil.getBytes(buffer);
      } finally {
        buffer.release();
      }
    }

    /**
     * Returns the encoded Metadata response entries of all topics in one buffer, which the caller
     * must release.
     */
    ByteBuf all(TopicMetadataBuilder builder) {
      Map<String, TopicImage> topics = builder.image().topics();
      EncodedTopicList cached = allTopics.get();
      ByteBuf shared =
          cached != null && cached.topics == topics ? cached.retainedDuplicateOrNull() : null;
      if (shared != null) {
        return shared;
      }
      List<byte[]> all = new ArrayList<>(topics.size());
      int size = 0;
      for (TopicImage topic : topics.values()) {
        byte[] bytes = encodedTopic(builder, topic);
        all.add(bytes);
        size = Math.addExact(size, bytes.length);
      }
      ByteBuf bytes = buffers.directBuffer(size, size);
      all.forEach(bytes::writeBytes);
      ByteBuf callerCopy = bytes.retainedDuplicate();
      release(allTopics.getAndSet(new EncodedTopicList(topics, bytes)));
      return callerCopy;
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
