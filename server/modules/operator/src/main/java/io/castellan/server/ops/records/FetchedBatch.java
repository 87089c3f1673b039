package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A record batch, or a message set of an old format, from a Fetch response.
 *
 * @param content the stored bytes; null if the batch is too large or too corrupt to read
 * @param problem why there is no content
 */
public record FetchedBatch(
    long firstOffset,
    long lastOffset,
    boolean control,
    TransactionStatus transaction,
    @Nullable ByteBuf content,
    @Nullable String problem) {

  public static FetchedBatch unreadable(long firstOffset, long lastOffset, String problem) {
    return new FetchedBatch(firstOffset, lastOffset, false, TransactionStatus.NONE, null, problem);
  }

  /** Returns the epoch in which the batch was appended, or -1 if it does not tell. */
  int leaderEpoch() {
    return content == null || content.getByte(RecordBatch.MAGIC_OFFSET) != RecordBatch.MAGIC
        ? -1
        : new RecordBatch().wrap(content, 0).partitionLeaderEpoch();
  }

  /**
   * Splits fetched bytes into their complete batches, without decompressing them.
   *
   * @param aborted the aborted transactions of a read_committed fetch; null for read_uncommitted
   */
  public static List<FetchedBatch> split(
      ByteBuf bytes, long fetchOffset, @Nullable List<Fetch.Response.AbortedTransaction> aborted) {
    PriorityQueue<Fetch.Response.AbortedTransaction> notStarted =
        new PriorityQueue<>(
            Comparator.comparingLong(Fetch.Response.AbortedTransaction::firstOffset));
    notStarted.addAll(aborted == null ? List.of() : aborted);
    Set<Long> abortedProducers = new HashSet<>();
    List<FetchedBatch> batches = new ArrayList<>();
    long nextOffset = fetchOffset;
    try {
      for (Records entries = new Records().wrap(bytes); entries.next(); ) {
        // A message set in an old format (magic 0 or 1) stores only its last offset, so its first
        // offset must be inferred.
        long firstOffset = nextOffset;
        boolean control = false;
        TransactionStatus transaction = TransactionStatus.NONE;
        if (entries.magic() == RecordBatch.MAGIC) {
          RecordBatch batch = entries.batch();
          firstOffset = batch.baseOffset();
          control = batch.isControl();
          while (!notStarted.isEmpty()
              && notStarted.element().firstOffset() <= batch.lastOffset()) {
            abortedProducers.add(notStarted.remove().producerId());
          }
          if (control) {
            abortedProducers.remove(batch.producerId());
          } else if (batch.isTransactional() && aborted == null) {
            transaction = TransactionStatus.UNDECIDED;
          } else if (batch.isTransactional()) {
            transaction =
                abortedProducers.contains(batch.producerId())
                    ? TransactionStatus.ABORTED
                    : TransactionStatus.COMMITTED;
          }
        }
        if (entries.lastOffset() >= nextOffset) {
          ByteBuf content = bytes.slice(entries.index(), entries.sizeInBytes());
          batches.add(
              new FetchedBatch(
                  firstOffset, entries.lastOffset(), control, transaction, content, null));
          nextOffset = entries.lastOffset() + 1;
        }
      }
    } catch (InvalidRecordException e) {
      if (batches.isEmpty()) {
        batches.add(
            unreadable(fetchOffset, fetchOffset, "The batch is corrupt: " + e.getMessage()));
      }
    }
    return batches;
  }
}
