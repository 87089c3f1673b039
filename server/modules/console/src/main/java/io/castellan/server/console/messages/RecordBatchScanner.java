package io.castellan.server.console.messages;

import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.ops.records.FetchedBatch;
import io.castellan.server.ops.records.FilterCandidate;
import io.castellan.server.ops.records.StoredFields;
import io.castellan.server.ops.records.TransactionStatus;
import io.castellan.server.ops.records.WorkTimer;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decompresses the batches of one partition and copies the records that match a scan's filter. */
final class RecordBatchScanner {
  private final int partition;
  private final TopicScanOptions options;
  private final RecordScanLimiter budget;

  /**
   * The records of one batch that match the search filter, in scan order.
   *
   * @param complete false if the batch may hold further matching records after these
   */
  record Matches(Collection<ScanEntry> records, boolean complete) {}

  /**
   * A matching record. It is decoded only at the end of its batch, because a backward scan drops
   * most matches again.
   */
  private record Match(ScanEntry entry, @Nullable StoredFields toDecode) {
    int retainedBytes() {
      return entry.retainedBytes() + (toDecode == null ? 0 : toDecode.sizeBytes());
    }
  }

  RecordBatchScanner(int partition, TopicScanOptions options, RecordScanLimiter budget) {
    this.partition = partition;
    this.options = options;
    this.budget = budget;
  }

  /**
   * Decodes a batch and returns up to {@code maxRecords} records that match the search filter. Only
   * offsets from {@code from} (inclusive) to {@code to} (exclusive) are considered.
   */
  Matches decode(FetchedBatch batch, long from, long to, int maxRecords) {
    Collector matches = new Collector(maxRecords);
    if (batch.control()
        || (batch.transaction() == TransactionStatus.ABORTED && !options.uncommitted())) {
      return matches.result();
    }
    long nextOffset = Math.max(from, batch.firstOffset());
    long lastOffset = Math.min(to - 1, batch.lastOffset());
    String problem = batch.problem();
    ByteBuf content = batch.content();
    if (content != null) {
      long expandedBytes = 0;
      try (EntryReader reader = new EntryReader(RecordScanLimiter.MAX_RECORD_BYTES)) {
        Records entry = new Records().wrap(content);
        entry.next();
        entry.ensureValid();
        ScanEntry.BatchAttributes attributes = attributes(entry, batch.transaction());
        reader.open(entry);
        while (problem == null
            && nextOffset <= lastOffset
            && matches.wantsMore()
            && reader.next()) {
          Record record = reader.record();
          long offset = record.offset();
          if (offset >= nextOffset && offset <= lastOffset && isSelected(record)) {
            matches.add(copy(record, attributes));
          }
          nextOffset = Math.max(nextOffset, offset + 1);
          expandedBytes += record.sizeInBytes();
          if (expandedBytes > RecordScanLimiter.MAX_SCANNED_BYTES) {
            problem =
                "The batch expands to more than the "
                    + NumberAndTimeFormatter.bytes((long) RecordScanLimiter.MAX_SCANNED_BYTES)
                    + " that the console reads. Use a Kafka consumer to read it.";
          }
        }
      } catch (InvalidRecordException e) {
        problem =
            "The batch has a record that expands to more than "
                + NumberAndTimeFormatter.bytes((long) RecordScanLimiter.MAX_RECORD_BYTES)
                + ", or it is corrupt: "
                + e.getMessage();
      }
      budget.addScanned(expandedBytes);
    }
    if (problem != null && nextOffset <= lastOffset && matches.wantsMore()) {
      matches.add(
          new Match(ScanEntry.unreadable(partition, nextOffset, lastOffset, problem), null));
    }
    return matches.result();
  }

  private boolean isSelected(Record record) {
    return options.filter().isEmpty()
        || options.filter().matches(new FilterCandidate(partition, record, options.decoder()));
  }

  private Match copy(Record record, ScanEntry.BatchAttributes attributes) {
    StoredFields fields = StoredFields.of(record);
    return new Match(
        ScanEntry.copyOf(partition, record, attributes, options.maxFieldBytes()),
        options.decoder().mayDecode(fields)
            ? fields.copy(RecordScanLimiter.MAX_DECODED_BYTES)
            : null);
  }

  private static ScanEntry.BatchAttributes attributes(
      Records entry, TransactionStatus transaction) {
    return entry.magic() == RecordBatch.MAGIC
        ? new ScanEntry.BatchAttributes(
            transaction, entry.batch().timestampType(), entry.batch().compression())
        : new ScanEntry.BatchAttributes(
            transaction, entry.legacy().timestampType(), entry.legacy().compression());
  }

  /**
   * Collects a limited number of matching records from one batch. A forward scan keeps the first
   * matches, and a backward scan keeps the last ones.
   */
  private final class Collector {
    private final Deque<Match> records = new ArrayDeque<>();
    private final int maxRecords;
    private long bytes;
    private boolean complete = true;

    Collector(int maxRecords) {
      this.maxRecords = maxRecords;
    }

    /** A batch can only be read forward, so a backward scan has to read all of it. */
    boolean wantsMore() {
      return options.newestFirst() || complete;
    }

    void add(Match record) {
      bytes += record.retainedBytes();
      if (options.newestFirst()) {
        records.addFirst(record);
        while (records.size() > maxRecords
            || (records.size() > 1 && bytes > RecordScanLimiter.MAX_RETAINED_BYTES)) {
          bytes -= records.removeLast().retainedBytes();
          complete = false;
        }
      } else {
        records.addLast(record);
        complete = records.size() < maxRecords && bytes < RecordScanLimiter.MAX_RETAINED_BYTES;
      }
    }

    Matches result() {
      List<ScanEntry> entries = new ArrayList<>();
      WorkTimer timer = options.decoder().timer();
      long retained = 0;
      for (Match match : records) {
        ScanEntry entry = match.entry();
        if (match.toDecode() != null) {
          // With a filter, stopping here would make the next request filter the batch again.
          if (!entries.isEmpty()
              && (retained >= RecordScanLimiter.MAX_RETAINED_BYTES
                  || (timer.isSpent() && options.filter().isEmpty()))) {
            break;
          }
          entry = entry.decode(match.toDecode(), options.decoder(), options.maxFieldBytes());
        }
        retained += entry.retainedBytes();
        entries.add(entry);
      }
      budget.addRetained(retained);
      if (timer.isSpent()) {
        budget.exhaust();
      }
      return new Matches(entries, complete && entries.size() == records.size());
    }
  }
}
