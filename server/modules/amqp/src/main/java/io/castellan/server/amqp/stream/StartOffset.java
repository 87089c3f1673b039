package io.castellan.server.amqp.stream;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.kafkaclient.TopicCalls;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Where a consumer starts in each partition.
 *
 * @param value an offset, or a time in milliseconds
 */
record StartOffset(Kind kind, long value) {
  /** The consumer argument with offsets for single partitions, keyed by their numbers. */
  static final String PARTITION_OFFSETS = "x-kafka-offsets";

  enum Kind {
    NEXT,
    /** The last batch, which is what RabbitMQ's last chunk amounts to. */
    LAST,
    OFFSET,
    TIME
  }

  /** Parses the consumer argument {@code x-stream-offset}. Throws 406. */
  static StartOffset parse(Queue queue, @Nullable FieldValue argument, long nowMs) {
    String text = argument == null ? "next" : requireNonNullElse(argument.asString(), "");
    long ageMs = StreamTopicConfigs.ageMs(text);
    if (text.equals("next") || text.equals("last")) {
      return new StartOffset(text.equals("next") ? Kind.NEXT : Kind.LAST, 0);
    } else if (text.equals("first")) {
      return new StartOffset(Kind.OFFSET, 0);
    } else if (ageMs >= 0) {
      return new StartOffset(Kind.TIME, Math.max(0, nowMs - ageMs));
    } else if (requireNonNull(argument).value() instanceof Long number) {
      return argument.type() == 'T'
          ? new StartOffset(Kind.TIME, Math.max(0, Math.min(Long.MAX_VALUE / 1000, number)) * 1000)
          : new StartOffset(Kind.OFFSET, Math.max(0, number));
    }
    Object shown = argument.type() == 'S' ? "<<\"" + text + "\">>" : argument.value();
    throw new AmqpException(
        ReplyCode.PRECONDITION_FAILED,
        "invalid arg 'x-stream-offset' for %s: {invalid_stream_offset_arg,{%s,%s}}"
            .formatted(queue, argument.typeName(), shown));
  }

  /** Returns the offset below which nothing is delivered, which may be beyond the end. */
  long minOffset() {
    return kind == Kind.OFFSET ? value : 0;
  }

  /** Parses {@link #PARTITION_OFFSETS}. Throws 406. */
  static Map<Integer, Long> parsePartitions(Queue queue, @Nullable FieldValue argument) {
    FieldTable table = argument == null ? FieldTable.EMPTY : argument.asTable();
    Map<Integer, Long> offsets = new HashMap<>();
    requireNonNullElse(table, FieldTable.EMPTY)
        .entries()
        .forEach((partition, value) -> {
          Long offset = value.asLong();
          if (partition.matches("[0-9]{1,9}") && offset != null && offset >= 0) {
            offsets.put(Integer.valueOf(partition), offset);
          }
        });
    if (table == null || offsets.size() < table.entries().size()) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED,
          "invalid arg '%s' for %s: expected a table of partition numbers and offsets"
              .formatted(PARTITION_OFFSETS, queue));
    }
    return offsets;
  }

  /**
   * Returns the positions, none beyond the end. A reader moves on from one that is deleted.
   *
   * @param given the offsets of the partitions that start elsewhere
   */
  CompletableFuture<long[]> resolve(
      LeaderConnections leaders, String topic, int partitions, Map<Integer, Long> given) {
    // The ends come first, so that a record that arrives during a search is not skipped.
    return leaders
        .offsets(topic, partitions, TopicCalls.LATEST)
        .thenCompose(ends ->
            search(leaders, topic, ends)
                .thenApply(
                    found -> map(ends, i -> Math.min(given.getOrDefault(i, found[i]), ends[i]))));
  }

  private CompletableFuture<long[]> search(LeaderConnections leaders, String topic, long[] ends) {
    return kind == Kind.TIME
        ? leaders
            .offsets(topic, ends.length, value)
            .thenApply(found -> map(ends, i -> found[i] < 0 ? ends[i] : found[i]))
        : completedFuture(map(ends, i -> position(ends[i])));
  }

  private long position(long end) {
    return kind == Kind.NEXT
        ? end
        : kind == Kind.LAST ? Math.max(0, end - 1) : Math.min(value, end);
  }

  private static long[] map(long[] ends, IntToLongFunction position) {
    return IntStream.range(0, ends.length).mapToLong(position).toArray();
  }
}
