package io.castellan.server.derived;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A map whose contents can only be replaced as a whole. It holds derived data, whose loss does not
 * affect Kafka's data. Thread-safe.
 */
public interface CopyOnWriteMap {

  /**
   * Passes the current contents to a reader, which must not change or keep them.
   *
   * @throws IOException if the contents cannot be read at the moment
   */
  void read(Consumer<Map<String, byte[]>> reader) throws IOException;

  /**
   * Replaces the contents of the map. Readers see the old contents until this method returns. Only
   * one thread at a time may call it.
   *
   * @param writer receives the old contents, and an empty map to fill with the new contents
   * @throws IOException if the new contents cannot be written, such as on a full disk; the map is
   *     then unchanged
   */
  void replace(BiConsumer<Map<String, byte[]>, Map<String, byte[]>> writer) throws IOException;

  /** Returns a map that is kept on the heap. */
  static CopyOnWriteMap inMemory() {
    return new CopyOnWriteMap() {
      private volatile Map<String, byte[]> contents = Map.of();

      @Override
      public void read(Consumer<Map<String, byte[]>> reader) {
        reader.accept(contents);
      }

      @Override
      public void replace(BiConsumer<Map<String, byte[]>, Map<String, byte[]>> writer) {
        Map<String, byte[]> next = new HashMap<>();
        writer.accept(contents, next);
        contents = next;
      }
    };
  }
}
