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
   * Keeps the latest batch of the write sequence, whose header has the number, through compaction.
   *
   * <p>Its name is in the value, which no registry reads. In the key, a subject makes Confluent's
   * registry log an error for each record, and any other field makes Karapace change the format of
   * its keys. The space keeps the tombstones of {@link #NOOP} from deleting this record.
   */
  public static final Entry SEQUENCE =
      new Entry(
          "{\"keytype\":\"NOOP\", \"magic\":0}".getBytes(UTF_8),
          "{\"name\":\"castellan.write.sequence\",\"version\":1}".getBytes(UTF_8));

  public static <T> RegistryChange<T> none(T result) {
    return new RegistryChange<>(List.of(), false, result);
  }

  public <U> RegistryChange<U> map(Function<T, U> convert) {
    return new RegistryChange<>(records, grows, convert.apply(result));
  }
}
