package io.castellan.server.kafka.group.common;

import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.netty.buffer.ByteBuf;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A type of {@code __consumer_offsets} record, and its conversion to and from the value that a
 * {@link GroupTable} holds.
 *
 * @param keyVersion the number of the type
 * @param perGroup whether the key is the group id alone, so that a group has at most one record
 * @param key builds the key from the group id and a name, such as a member id
 * @param read parses a value, starting at its version prefix
 */
public record RecordType<V>(
    int keyVersion,
    boolean perGroup,
    BiFunction<String, String, Record> key,
    Function<V, @Nullable Record> write,
    Function<ByteBuf, V> read) {
  private static final int VALUE_VERSION = 0;

  /** Returns a type whose key is the group id. */
  public static <V, R extends Record> RecordType<V> ofGroup(
      int keyVersion,
      Function<String, Record> key,
      Class<R> schema,
      Function<V, R> write,
      Function<R, V> read) {
    return new RecordType<>(
        keyVersion,
        true,
        (groupId, name) -> key.apply(groupId),
        write::apply,
        in -> read.apply(GroupRecordSerde.read(schema, in)));
  }

  /** Returns a type whose key is the group id and a name. */
  public static <V, R extends Record> RecordType<V> named(
      int keyVersion,
      BiFunction<String, String, Record> key,
      Class<R> schema,
      Function<V, R> write,
      Function<R, V> read) {
    return new RecordType<>(
        keyVersion, false, key, write::apply, in -> read.apply(GroupRecordSerde.read(schema, in)));
  }

  /** Returns the log record of a value, or the tombstone if it is null. */
  public CoordinatorRecord record(String groupId, String name, @Nullable V value) {
    return GroupRecordSerde.record(
        keyVersion,
        key.apply(groupId, name),
        VALUE_VERSION,
        value == null ? null : write.apply(value));
  }
}
