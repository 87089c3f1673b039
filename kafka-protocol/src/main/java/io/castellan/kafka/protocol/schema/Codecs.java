package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.DecodeException;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A thread-safe cache of message codecs, each created on first use.
 *
 * <p>A codec starts out interpreted, using reflection, which is cheap to set up. Once it has been
 * used often, it is compiled to method handles on the given executor. A compiled codec is much
 * faster, but takes milliseconds to build. Compiling lazily keeps that cost away from startup and
 * from rarely used requests.
 */
public final class Codecs {

  /**
   * The default number of reads after which a message codec's reader is compiled to method handles.
   * The same threshold applies separately to its writer. Method handles are slower than reflection
   * until the JIT compiler has optimized them, which takes about as many calls again.
   */
  public static final int HOT_AFTER = 5000;

  private final @Nullable Executor compiler;
  private final int hotAfter;
  private final ConcurrentHashMap<Class<?>, @Nullable Codec<?>[]> byType =
      new ConcurrentHashMap<>();

  private Codecs(@Nullable Executor compiler, int hotAfter) {
    this.compiler = compiler;
    this.hotAfter = hotAfter;
  }

  /**
   * Returns a cache of message codecs that always use reflection and are never compiled. Intended
   * for tools and tests.
   */
  public static Codecs interpreted() {
    return new Codecs(null, Integer.MAX_VALUE);
  }

  /**
   * Returns a cache of message codecs that are compiled to method handles once they are used often.
   *
   * @param compiler runs each compilation, which takes a few milliseconds per message type and
   *     version; {@code Runnable::run} compiles on the calling thread
   * @param hotAfter the number of reads or writes that triggers compilation; see {@link #HOT_AFTER}
   */
  public static Codecs compiling(Executor compiler, int hotAfter) {
    return new Codecs(compiler, hotAfter);
  }

  /**
   * Returns the codec for a message type and version.
   *
   * @param type a record annotated with {@link Api} or {@link Versions}
   * @throws IllegalArgumentException if the message has no such version
   */
  // The cast is safe, because the cache is keyed by message type.
  @SuppressWarnings("unchecked")
  public <T extends Record> Codec<T> of(Class<T> type, int version) {
    @Nullable Codec<?>[] versions = byType.get(type);
    Codec<?> cached =
        versions != null && version >= 0 && version < versions.length ? versions[version] : null;
    return cached != null ? (Codec<T>) cached : (Codec<T>) build(type, version);
  }

  /**
   * Reads a stored message that must fill the buffer and be understood in full. The cache must be
   * {@link #interpreted}.
   *
   * @param type a record annotated with {@link Versions}
   * @throws DecodeException if the message is malformed, or has an unknown version, an unknown
   *     tagged field or trailing bytes
   */
  public <T extends Record> T readWhole(Class<T> type, int version, ByteBuf in) {
    if (compiler != null) {
      throw new IllegalStateException("A compiled codec skips unknown tagged fields");
    }
    Versions known = type.getAnnotation(Versions.class);
    if (version < known.first() || version > known.last()) {
      throw new DecodeException(
              "unknown version: "
                  + version
                  + " (expected: "
                  + known.first()
                  + " to "
                  + known.last()
                  + ")")
          .in(type.getSimpleName());
    }
    T message = of(type, version).read(new WireReader(in).refuseUnknownTags());
    if (in.isReadable()) {
      throw new DecodeException("trailing bytes: " + in.readableBytes()).in(type.getSimpleName());
    }
    return message;
  }

  private <T extends Record> Codec<?> build(Class<T> type, int version) {
    MessageSchema schema = MessageSchema.of(type, version);
    InterpretedMessageCodec<T> interpreted = new InterpretedMessageCodec<>(type, schema);
    Codec<T> built =
        compiler == null
            ? interpreted
            : new LazilyCompiledMessageCodec<>(type, interpreted, compiler, hotAfter);
    // The cache holds one array of codecs per message type, indexed by version. Copy the array
    // instead of modifying it, so that other threads never see a partial update. Two threads may
    // build the same codec, which is harmless.
    byType.merge(
        type,
        withVersion(built, version, new Codec<?>[0]),
        (old, added) -> withVersion(built, version, old));
    return built;
  }

  private static @Nullable Codec<?>[] withVersion(
      Codec<?> codec, int version, @Nullable Codec<?>[] old) {
    @Nullable Codec<?>[] versions = Arrays.copyOf(old, Math.max(old.length, version + 1));
    versions[version] = codec;
    return versions;
  }
}
