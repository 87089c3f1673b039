package io.castellan.server.kafka.logcluster;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.logs.ReplicaSnapshots;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBufUtil;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.Executor;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * The file {@code castellan.queues} in a partition's directory: a snapshot, and a description of
 * the log that it was made of.
 *
 * <p>Invariant: the snapshot is used only while that description fits. No code that changes a log
 * has to delete the file, which matters because release 0.4, a restore and a power cut would not.
 * For the same reason it is never fsynced.
 *
 * <pre>
 * version int16 = 0, endOffset int64, lastBatch utf,
 * earlier segments int32, newest first, each: baseOffset int64, size int64, modifiedMs int64;
 * parts, each: length int32, bytes, CRC-32C of the file so far; the last part is empty
 * </pre>
 */
final class ReplicaSnapshotFile implements ReplicaSnapshots {
  /** Apache Kafka would take a name that ends in {@code .snapshot} for its producers' state. */
  private static final String NAME = "castellan.queues";

  private static final String TEMPORARY_NAME = NAME + ".tmp";
  private static final int VERSION = 0;

  private final TopicPartition partition;
  private final HostedPartitionRegistry partitions;
  private final Executor writer = BlockingTaskThreadPools.pool("amqp-snapshot", 1);

  ReplicaSnapshotFile(TopicPartition partition, HostedPartitionRegistry partitions) {
    this.partition = partition;
    this.partitions = partitions;
  }

  @Override
  public Executor writer() {
    return writer;
  }

  @Override
  public void write(long endOffset, Source snapshot) throws IOException {
    PartitionHandle handle = handle();
    LogView view = handle.view();
    if (endOffset <= view.logStartOffset()) {
      return;
    }
    Path temporary = file(view, TEMPORARY_NAME);
    CRC32C crc = new CRC32C();
    try {
      try (var file = new BufferedOutputStream(Files.newOutputStream(temporary))) {
        DataOutputStream out = new DataOutputStream(new CheckedOutputStream(file, crc));
        out.writeShort(VERSION);
        out.writeLong(endOffset);
        describeLog(view, endOffset, out);
        Sink parts =
            part -> {
              out.writeInt(part.length);
              out.write(part);
              out.writeInt((int) crc.getValue());
            };
        snapshot.writeTo(parts);
        parts.accept(new byte[0]);
      }
      Files.move(temporary, file(view, NAME), StandardCopyOption.ATOMIC_MOVE);
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      Files.deleteIfExists(temporary);
    }
    // After a kill, the broker's own recovery would read what the snapshot spares its owner.
    handle.advanceRecoveryPoint(writer);
  }

  @Override
  public boolean read(Sink sink) throws IOException {
    LogView view = handle().view();
    Files.deleteIfExists(file(view, TEMPORARY_NAME));
    if (!Files.exists(file(view, NAME))) {
      return false;
    }
    CRC32C crc = new CRC32C();
    try (var file = new BufferedInputStream(Files.newInputStream(file(view, NAME)))) {
      DataInputStream in = new DataInputStream(new CheckedInputStream(file, crc));
      require(in.readShort() == VERSION, "has an unknown version");
      long endOffset = in.readLong();
      if (endOffset <= view.logStartOffset()) {
        delete();
        return false;
      }
      compareLog(view, endOffset, in);
      while (true) {
        int length = in.readInt();
        require(length >= 0 && length <= MAX_PART_BYTES, "is damaged");
        byte[] part = new byte[length];
        in.readFully(part);
        require((int) crc.getValue() == in.readInt(), "is damaged");
        if (length == 0) {
          return true;
        }
        sink.accept(part);
      }
    } catch (EOFException e) {
      throw new IOException(NAME + " is truncated", e);
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public void delete() throws IOException {
    Files.deleteIfExists(file(handle().view(), NAME));
  }

  private void describeLog(LogView view, long endOffset, DataOutputStream out) throws IOException {
    out.writeUTF(lastBatch(view, endOffset));
    int earlier = view.floorIndex(endOffset - 1);
    out.writeInt(earlier);
    for (int i = earlier - 1; i >= 0; i--) {
      LogSegment segment = view.segments()[i];
      out.writeLong(segment.baseOffset());
      out.writeLong(segment.sizeInBytes());
      out.writeLong(segment.lastModifiedMs());
    }
  }

  private void compareLog(LogView view, long endOffset, DataInputStream in) throws IOException {
    require(in.readUTF().equals(lastBatch(view, endOffset)), "was made of other records");
    int earlier = view.floorIndex(endOffset - 1);
    long deleted = (long) in.readInt() - earlier;
    // Segments that have been put back may hold messages that the snapshot lacks.
    require(deleted >= 0, "does not cover the first segments");
    for (int i = earlier - 1; i >= 0; i--) {
      LogSegment segment = view.segments()[i];
      // A salvaged segment can have its old size. A power cut or an archive only lowers its time.
      require(
          in.readLong() == segment.baseOffset()
              && in.readLong() == segment.sizeInBytes()
              && in.readLong() >= segment.lastModifiedMs(),
          "is older than a change to " + segment.path());
    }
    in.skipNBytes(deleted * 3 * Long.BYTES);
  }

  /**
   * Identifies a history by the place and header of its last batch. The leader epoch alone would
   * not, because a restored or new cluster uses epochs again. The header adds a time and a CRC.
   */
  private String lastBatch(LogView view, long endOffset) throws IOException {
    LogSegmentSlice batch = view.read(endOffset - 1, 1, FetchIsolation.LOG_END, true).slice();
    if (batch == null) {
      throw new IOException("the log has no record at offset " + (endOffset - 1));
    }
    try (ReadBuffer header = new ReadBuffer(RecordBatch.HEADER_SIZE)) {
      batch.readInto(header.bytes, 0, Math.min(RecordBatch.HEADER_SIZE, batch.sizeInBytes()));
      return "%s/%s %s %s"
          .formatted(
              partition,
              view.segments()[view.floorIndex(endOffset - 1)].baseOffset(),
              batch.position(),
              ByteBufUtil.hexDump(header.bytes));
    } finally {
      batch.release();
    }
  }

  private PartitionHandle handle() throws IOException {
    PartitionHandle handle = partitions.find(partition);
    if (handle == null) {
      throw new IOException("This broker has no replica of " + partition);
    }
    return handle;
  }

  private static Path file(LogView view, String name) {
    return view.segments()[0].path().resolveSibling(name);
  }

  private static void require(boolean condition, String problem) throws IOException {
    if (!condition) {
      throw new IOException(NAME + " " + problem);
    }
  }
}
