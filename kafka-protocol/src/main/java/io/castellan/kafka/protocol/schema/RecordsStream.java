package io.castellan.kafka.protocol.schema;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records that are sent part by part, so that an answer need not be in memory as a whole, or so
 * that others can be served between the parts. Whoever sends it asks for the next part when the one
 * before has left.
 */
public interface RecordsStream {

  /** How many bytes all parts have together; it never changes. */
  int sizeInBytes();

  /**
   * Asks for the next part. Not to be called again before the last one has come.
   *
   * @param onPart told, on any thread and once, the next bytes, in a {@code ByteBuf} or a Netty
   *     {@code FileRegion}, which is then its own to release; or null if they cannot be had, and
   *     the stream is broken. Parts come until their sizes sum up to {@link #sizeInBytes}
   */
  void next(Consumer<@Nullable Object> onPart);

  /** Lets go of what the stream holds, sent to the end or not. No part may be awaited any more. */
  void release();
}
