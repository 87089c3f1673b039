package io.castellan.kafka.protocol.schema;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Record batches that are sent in parts, so that a response need not be fully in memory and other
 * connections can be served between parts. The sender requests each part after it has written the
 * previous one.
 */
public interface RecordsStream {

  /**
   * Returns the total number of record bytes that this stream delivers. The value never changes.
   */
  int sizeInBytes();

  /**
   * Requests the next chunk of record bytes. Must not be called again until that chunk has been
   * delivered. The chunk sizes add up to {@link #sizeInBytes}.
   *
   * @param onPart called once, on any thread, with a {@code ByteBuf} or Netty {@code FileRegion}
   *     that the callback must release, or with null if the stream has failed
   */
  void next(Consumer<@Nullable Object> onPart);

  /**
   * Releases the stream's resources, whether or not it was fully sent. Must not be called while a
   * chunk requested with {@link #next} has not yet been delivered.
   */
  void release();
}
