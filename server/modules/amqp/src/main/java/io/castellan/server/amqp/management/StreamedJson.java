package io.castellan.server.amqp.management;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.json.JsonMappers;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * JSON text whose lists are rendered as the client reads them, so that a response of any length
 * takes one chunk of memory besides its items. It can be read once.
 */
final class StreamedJson implements Iterator<byte[]> {
  private static final int CHUNK_BYTES = 64 * 1024;

  /** Up to this many items, a response has a Content-Length. */
  private static final int SHORT_ITEMS = 100;

  private final Deque<Iterator<byte[]>> parts = new ArrayDeque<>();
  private int items;
  private boolean large;
  private Runnable release = () -> {};

  StreamedJson value(JsonNode json) {
    return add(JsonMappers.bytes(json));
  }

  <T> StreamedJson array(List<T> list, Function<T, ? extends JsonNode> render) {
    items += list.size();
    add("[");
    if (!list.isEmpty()) {
      parts.add(
          IntStream.range(0, 2 * list.size() - 1)
              .mapToObj(i ->
                  i % 2 == 0 ? JsonMappers.bytes(render.apply(list.get(i / 2))) : new byte[] {','})
              .iterator());
    }
    return add("]");
  }

  /** Begins an object that has at least one field. {@link #field} adds lists to it. */
  StreamedJson open(ObjectNode fields) {
    byte[] json = JsonMappers.bytes(fields);
    return add(Arrays.copyOf(json, json.length - 1));
  }

  <T> StreamedJson field(String name, List<T> list, Function<T, ? extends JsonNode> render) {
    return add(",\"" + name + "\":").array(list, render);
  }

  /** Adds a string whose pieces are escaped already. There is at least one. */
  StreamedJson string(String name, Iterator<byte[]> pieces) {
    add(",\"" + name + "\":\"");
    parts.add(pieces);
    return add("\"");
  }

  /** Adds a list whose items are long themselves, and counts their bytes until {@link #release}. */
  StreamedJson largeArray(List<StreamedJson> list, long bytes, MemoryPool pool) {
    large = bytes >= MessageMemory.LARGE_BYTES;
    if (large) {
      pool.add(bytes);
      release = () -> pool.add(-bytes);
    }
    add("[");
    for (StreamedJson item : list) {
      add(items++ == 0 ? "" : ",").parts.addAll(item.parts);
    }
    return add("]");
  }

  /** Called once, when the client has read the response or has gone. */
  void release() {
    release.run();
  }

  StreamedJson close() {
    return add("}");
  }

  private StreamedJson add(String text) {
    return add(text.getBytes(UTF_8));
  }

  private StreamedJson add(byte[] bytes) {
    parts.add(List.of(bytes).iterator());
    return this;
  }

  boolean isLong() {
    return large || items > SHORT_ITEMS;
  }

  String text() {
    StringBuilder text = new StringBuilder();
    forEachRemaining(chunk -> text.append(new String(chunk, UTF_8)));
    return text.toString();
  }

  @Override
  public boolean hasNext() {
    return !parts.isEmpty();
  }

  @Override
  public byte[] next() {
    ByteArrayOutputStream chunk = new ByteArrayOutputStream();
    do {
      chunk.writeBytes(parts.getFirst().next());
      if (!parts.getFirst().hasNext()) {
        parts.removeFirst();
      }
    } while (hasNext() && chunk.size() < CHUNK_BYTES);
    return chunk.toByteArray();
  }
}
