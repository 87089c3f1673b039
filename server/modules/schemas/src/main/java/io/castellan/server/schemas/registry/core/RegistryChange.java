package io.castellan.server.schemas.registry.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A decision: the records to append as one batch, and the result once they are committed.
 *
 * @param records none if the request changes nothing
 * @param grows whether the change needs room in the heap. Deletions never do
 */
public record RegistryChange<T>(List<RegistryChange.Entry> records, boolean grows, T result) {
  /** A record of the topic. A null value is a tombstone. Nobody changes its arrays. */
  public record Entry(byte[] key, byte @Nullable [] value) {}

  /** A record that every registry ignores. */
  public static final Entry NOOP = new Entry(new Key(Key.Type.NOOP, "", 0).bytes(), null);

  /**
   * Ignored too, but it has a value and a key of its own, so compaction keeps the latest. The key
   * differs only by a space, because older releases of Confluent's registry cannot parse a NOOP
   * with a subject.
   */
  public static final Entry SEQUENCE =
      new Entry("{\"keytype\":\"NOOP\", \"magic\":0}".getBytes(UTF_8), "{}".getBytes(UTF_8));

  public static <T> RegistryChange<T> none(T result) {
    return new RegistryChange<>(List.of(), false, result);
  }

  public <U> RegistryChange<U> map(Function<T, U> convert) {
    return new RegistryChange<>(records, grows, convert.apply(result));
  }
}
