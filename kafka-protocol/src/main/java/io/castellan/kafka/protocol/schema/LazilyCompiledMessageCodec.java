package io.castellan.kafka.protocol.schema;

import io.castellan.kafka.protocol.DecodeException;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A message codec that starts out using reflection and switches to compiled method handles once it
 * has processed enough messages or bytes. Reading and writing are compiled separately, because a
 * server mostly reads requests and writes responses.
 *
 * <p>The usage counters are deliberately unsynchronized: a lost update only delays compilation. If
 * two threads reach the threshold together, both compile the codec, which is harmless because their
 * results are equivalent.
 */
final class LazilyCompiledMessageCodec<T extends Record> implements Codec<T> {

  /**
   * The number of bytes added to a message's estimated size to allow for the frame's length prefix
   * and the request or response header.
   */
  private static final int FRAME_OVERHEAD = 16;

  private static final int MAX_EXPECTED_BYTES = 1 << 20;

  /**
   * The number of message bytes that count as one extra use of a message codec. A codec is compiled
   * once it has been used often enough, so codecs for large messages are compiled sooner.
   */
  private static final int BYTES_PER_USE = 128;

  private final Class<T> type;
  private final InterpretedMessageCodec<T> interpreted;
  private final Executor compiler;
  private final int hotAfter;

  private int reads;
  private int writes;
  private int expectedBytes = 256;
  private volatile @Nullable MethodHandle reader;
  private volatile @Nullable MethodHandle writer;

  LazilyCompiledMessageCodec(
      Class<T> type, InterpretedMessageCodec<T> interpreted, Executor compiler, int hotAfter) {
    this.type = type;
    this.interpreted = interpreted;
    this.compiler = compiler;
    this.hotAfter = hotAfter;
  }

  @Override
  public MessageSchema schema() {
    return interpreted.schema();
  }

  @Override
  public T read(WireReader in) {
    MethodHandle compiled = reader;
    int start = in.position();
    if (compiled == null) {
      T message = interpreted.read(in);
      int before = reads;
      reads = before + uses(in.position() - start);
      if (before <= hotAfter && reads > hotAfter) {
        compiler.execute(() -> reader = MessageCodecCompiler.reader(schema()));
      }
      return message;
    }
    try {
      return type.cast((Object) compiled.invokeExact(in));
    } catch (DecodeException e) {
      // The compiled codec cannot identify the malformed field, so decode the message again with
      // the interpreted codec, which can. The extra cost does not matter, because the connection
      // will be closed.
      in.rewind(start);
      interpreted.read(in);
      throw e;
    } catch (Throwable e) {
      throw unchecked(e);
    }
  }

  @Override
  public void write(T message, WireWriter out) {
    int start = out.buffer().writerIndex();
    MethodHandle compiled = writer;
    if (compiled == null) {
      interpreted.write(message, out);
      int before = writes;
      writes = before + uses(out.buffer().writerIndex() - start);
      if (before <= hotAfter && writes > hotAfter) {
        compiler.execute(() -> writer = MessageCodecCompiler.writer(schema()));
      }
    } else {
      try {
        compiled.invokeExact((Object) message, out);
      } catch (Throwable e) {
        throw unchecked(e);
      }
    }
    // Update the size estimate for the next message's buffer. Messages of one type tend to have
    // similar sizes, so the estimate rises immediately after a large message and falls only slowly.
    int written = out.buffer().writerIndex() - start + FRAME_OVERHEAD;
    expectedBytes = Math.max(written, expectedBytes - (expectedBytes >> 4));
  }

  private static int uses(int bytes) {
    return 1 + bytes / BYTES_PER_USE;
  }

  @Override
  public int expectedBytes() {
    return Math.min(expectedBytes, MAX_EXPECTED_BYTES);
  }

  private static RuntimeException unchecked(Throwable e) {
    if (e instanceof Error error) {
      throw error;
    }
    return e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
  }
}
