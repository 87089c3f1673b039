package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.RecordLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;

/**
 * Copies of a keyed record in its own headers, which compaction keeps and readers ignore. A batch's
 * checksum cannot tell which record is damaged. Each copy has its own, and there are two, so that
 * damage in one place loses nothing: a lost tombstone would bring back what it deleted.
 */
public final class RecordCopies {
  private RecordCopies() {}

  public static List<RecordHeader> headers(RecordLog.Entry entry) {
    if (entry.key() == null) {
      return List.of();
    }
    ByteBuf copy = Unpooled.buffer();
    int position = Fragments.begin(copy, entry.offset());
    copy.writeInt(entry.key().length).writeBytes(entry.key()).writeBoolean(entry.value() != null);
    if (entry.value() != null) {
      copy.writeBytes(entry.bulky() ? new byte[] {Fragments.LOST} : entry.value());
    }
    Fragments.end(copy, position);
    RecordHeader header = new RecordHeader("copy", ByteBufUtil.getBytes(copy));
    return List.of(header, header);
  }

  /**
   * Returns the records that damaged bytes still have. Each run of offsets that may be lost becomes
   * one record, whose key names the first and is unique, so that compaction keeps it.
   */
  static List<RecordLog.Entry> restore(ByteBuf damaged, long first, long end) {
    NavigableMap<Long, byte[]> copies = Fragments.salvage(damaged, first, end);
    long last = copies.isEmpty() ? first - 1 : copies.lastKey();
    int bytes = damaged.readableBytes();
    int count =
        bytes < RecordBatch.HEADER_SIZE
            ? 0
            : Math.min(bytes, new RecordBatch().wrap(damaged, 0).recordsCount());
    // A gap is compaction's only if these bytes are one batch, and all its records are there.
    boolean complete =
        count > 0
            && copies.size() == count
            && damaged.getInt(Long.BYTES) == bytes - RecordBatch.LOG_OVERHEAD;
    if (end == SegmentSalvage.UNKNOWN_END) {
      end =
          complete || bytes < RecordBatch.HEADER_SIZE
              ? last + 1
              : Math.max(last + 2, first + count);
    }
    List<RecordLog.Entry> entries = new ArrayList<>();
    for (long offset = first; offset < end; ) {
      long next = Objects.requireNonNullElse(copies.ceilingKey(offset), end);
      if (next > offset && !complete) {
        entries.add(
            new RecordLog.Entry(
                next - 1,
                ("lost " + offset).getBytes(StandardCharsets.US_ASCII),
                new byte[] {Fragments.LOST}));
      }
      if (next < end) {
        ByteBuf copy = Unpooled.wrappedBuffer(copies.get(next)).skipBytes(Fragments.HEADER_BYTES);
        byte[] key = ByteBufUtil.getBytes(copy.readSlice(copy.readInt()));
        entries.add(
            new RecordLog.Entry(next, key, copy.readBoolean() ? ByteBufUtil.getBytes(copy) : null));
      }
      offset = next + 1;
    }
    return entries;
  }
}
