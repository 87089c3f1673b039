package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.message.Metadata.Response.Topic;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.castellan.kafka.protocol.schema.WrittenList;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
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
final class WrittenTopics {
  /** Maximum number of listener and version combinations. Exceeding it clears the cache. */
  private static final int MOST_KINDS = 16;

  /** Clients with the same listener and version get identical topic entries. */
  private record Kind(String listener, int version) {}

  private record Piece(TopicImage topic, byte[] bytes) {}

  private record Whole(Map<String, TopicImage> topics, ByteBuf bytes) {
    /** Returns a retained duplicate of the buffer, or null if it has already been released. */
    @Nullable ByteBuf share() {
      try {
        return bytes.retainedDuplicate();
      } catch (IllegalReferenceCountException replaced) {
        return null;
      }
    }
  }

  /** Its buffers are freed on release, or otherwise by the garbage collector. */
  private final ByteBufAllocator buffers = new UnpooledByteBufAllocator(true, true, false);

  private final Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
  private final ConcurrentHashMap<Kind, Shelf> shelves = new ConcurrentHashMap<>();

  /** Returns the entries of all topics. */
  List<Topic> all(MetadataView view) {
    return new WrittenList<>() {
      private @Nullable List<TopicImage> images;

      @Override
      public int size() {
        return view.now().topics().size();
      }

      @Override
      public Topic get(int index) {
        if (images == null) {
          images = List.copyOf(view.now().topics().values());
        }
        return view.topic(images.get(index), AuthorizedOperations.NOT_ASKED);
      }

      @Override
      protected void writeElements(WireWriter out) {
        out.writeShared(shelf(view).all(view));
      }
    };
  }

  /**
   * Returns the entries of the given topics.
   *
   * @param topics for each topic, a {@link TopicImage} if its entry is the same for all clients,
   *     otherwise the {@link Topic} entry itself
   */
  List<Topic> some(MetadataView view, List<Record> topics) {
    return new WrittenList<>() {
      @Override
      public int size() {
        return topics.size();
      }

      @Override
      public Topic get(int index) {
        return topics.get(index) instanceof TopicImage image
            ? view.topic(image, AuthorizedOperations.NOT_ASKED)
            : (Topic) topics.get(index);
      }

      @Override
      protected void writeElements(WireWriter out) {
        Shelf shelf = shelf(view);
        for (Record topic : topics) {
          if (topic instanceof TopicImage image) {
            out.buffer().writeBytes(shelf.piece(view, image));
          } else {
            codecs.of(Topic.class, view.version()).write((Topic) topic, out);
          }
        }
      }
    };
  }

  private Shelf shelf(MetadataView view) {
    Kind kind = new Kind(view.listener(), view.version());
    Shelf known = shelves.get(kind);
    if (known != null && known.isOf(view.now())) {
      return known;
    }
    if (known == null && shelves.size() >= MOST_KINDS) {
      shelves.keySet().forEach(this::forget);
    }
    Shelf begun = new Shelf(view.now().brokers());
    Shelf before = shelves.put(kind, begun);
    if (before != null) {
      before.release();
    }
    return begun;
  }

  private void forget(Kind kind) {
    Shelf forgotten = shelves.remove(kind);
    if (forgotten != null) {
      forgotten.release();
    }
  }

  /** The cached topics of one listener and version, valid while the live brokers are unchanged. */
  private final class Shelf {
    private final Map<Integer, BrokerImage> brokers;
    private final ConcurrentHashMap<String, Piece> pieces = new ConcurrentHashMap<>();
    private final AtomicReference<@Nullable Whole> whole = new AtomicReference<>();

    Shelf(Map<Integer, BrokerImage> brokers) {
      this.brokers = brokers;
    }

    /**
     * Returns whether the entry matches the image's brokers and has not accumulated deleted topics.
     */
    boolean isOf(ClusterImage now) {
      return brokers == now.brokers() && pieces.size() <= now.topics().size();
    }

    byte[] piece(MetadataView view, TopicImage topic) {
      Piece known = pieces.get(topic.name());
      if (known != null && known.topic.equals(topic)) {
        return known.bytes;
      }
      byte[] bytes = write(view, topic);
      pieces.put(topic.name(), new Piece(topic, bytes));
      return bytes;
    }

    private byte[] write(MetadataView view, TopicImage topic) {
      Codec<Topic> codec = codecs.of(Topic.class, view.version());
      ByteBuf buffer = buffers.heapBuffer(codec.expectedBytes());
      try {
        codec.write(view.topic(topic, AuthorizedOperations.NOT_ASKED), buffer);
        return ByteBufUtil.getBytes(buffer);
      } finally {
        buffer.release();
      }
    }

    /** Returns the concatenated entries of all topics. The caller must release the buffer. */
    ByteBuf all(MetadataView view) {
      Map<String, TopicImage> topics = view.now().topics();
      Whole known = whole.get();
      ByteBuf shared = known != null && known.topics == topics ? known.share() : null;
      if (shared != null) {
        return shared;
      }
      List<byte[]> all = new ArrayList<>(topics.size());
      int size = 0;
      for (TopicImage topic : topics.values()) {
        byte[] bytes = piece(view, topic);
        all.add(bytes);
        size = Math.addExact(size, bytes.length);
      }
      ByteBuf bytes = buffers.directBuffer(size, size);
      all.forEach(bytes::writeBytes);
      ByteBuf first = bytes.retainedDuplicate();
      release(whole.getAndSet(new Whole(topics, bytes)));
      return first;
    }

    void release() {
      release(whole.getAndSet(null));
    }

    private static void release(@Nullable Whole replaced) {
      if (replaced != null) {
        replaced.bytes.release();
      }
    }
  }
}
