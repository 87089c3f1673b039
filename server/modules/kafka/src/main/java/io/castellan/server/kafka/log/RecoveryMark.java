package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.producer.ProducerBudget;
import io.castellan.server.kafka.log.producer.ProducerStateEntry;
import io.castellan.server.kafka.log.segment.PostRecoverySegmentCrcCheck;
import io.castellan.server.kafka.log.segment.SegmentFiles;
import io.castellan.server.storage.StorageException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code castellan.mark} file, which lets recovery after a process crash start partway through
 * the active segment. It stores an offset with the leader epochs and producer state at that offset.
 *
 * <p>The file is never fsynced and is valid only under the boot id that it records, when everything
 * written before it should still be in the page cache or on disk. A volume can lose unflushed pages
 * without a reboot, so the skipped batches are checked after startup; see {@link
 * PostRecoverySegmentCrcCheck}.
 *
 * <pre>
 * crc uint32 (CRC-32C over what follows), version int16 = 0, bootId utf, offset int64,
 * epochs int32, each: epoch int32, startOffset int64;
 * producers int32, each: producerId int64, epoch int16, coordinatorEpoch int32, lastTimestamp int64,
 * txnFirstOffset int64, batches int8, each: lastSequence int32, lastOffset int64, offsetDelta int32, timestamp int64
 * </pre>
 *
 * @param offset the log end offset when the mark was written
 * @param epochs the leader epochs of the records below the offset
 * @param producers the producer state with all cached batches, unlike a snapshot, so that retries
 *     of unacknowledged batches are detected as duplicates
 */
record RecoveryMark(
    long offset, List<LeaderEpochFileCache.Entry> epochs, List<ProducerStateEntry> producers) {
  private static final Logger log = LoggerFactory.getLogger(RecoveryMark.class);

  /** The name of the file that stores the offset from which crash recovery resumes. */
  static final String FILE = "castellan.mark";

  private static final int VERSION = 0;
  private static final int CRC_BYTES = 4;

  /**
   * Returns the latest leader epoch stored in this recovery checkpoint, or {@code UNDEFINED_EPOCH}
   * if there is none.
   */
  int latestEpoch() {
    return epochs.isEmpty()
        ? LeaderEpochFileCache.UNDEFINED_EPOCH
        : epochs.get(epochs.size() - 1).epoch();
  }

  /** Atomically replaces the file that stores the offset from which crash recovery resumes. */
  void write(Path directory, String bootId) {
    Path temporary = directory.resolve(FILE + ".tmp");
    try {
      byte[] bytes = encode(bootId);
      CRC32C crc = new CRC32C();
      crc.update(bytes, CRC_BYTES, bytes.length - CRC_BYTES);
      ByteBuffer.wrap(bytes).putInt((int) crc.getValue());
      Files.write(temporary, bytes);
      Files.move(temporary, directory.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw StorageException.failed("write", temporary, e);
    }
  }

  private byte[] encode(String bootId) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(0);
    out.writeShort(VERSION);
    out.writeUTF(bootId);
    out.writeLong(offset);
    out.writeInt(epochs.size());
    for (LeaderEpochFileCache.Entry entry : epochs) {
      out.writeInt(entry.epoch());
      out.writeLong(entry.startOffset());
    }
    out.writeInt(producers.size());
    for (ProducerStateEntry producer : producers) {
      write(producer, out);
    }
    return bytes.toByteArray();
  }

  private static void write(ProducerStateEntry producer, DataOutputStream out) throws IOException {
    out.writeLong(producer.producerId);
    out.writeShort(producer.epoch);
    out.writeInt(producer.coordinatorEpoch);
    out.writeLong(producer.lastTimestamp);
    out.writeLong(producer.txnFirstOffset);
    List<ProducerStateEntry.BatchMetadata> batches = producer.batches();
    out.writeByte(batches.size());
    for (ProducerStateEntry.BatchMetadata batch : batches) {
      out.writeInt(batch.lastSequence());
      out.writeLong(batch.lastOffset());
      out.writeInt(batch.offsetDelta());
      out.writeLong(batch.timestamp());
    }
  }

  /**
   * Reads the file that stores the offset from which crash recovery resumes. Returns null if it is
   * missing, corrupt or was written before the host last rebooted.
   */
  static @Nullable RecoveryMark read(Path directory, String bootId) {
    Path path = directory.resolve(FILE);
    try {
      byte[] bytes = ProducerBudget.read(path);
      CRC32C crc = new CRC32C();
      crc.update(bytes, CRC_BYTES, Math.max(0, bytes.length - CRC_BYTES));
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
      if (in.readInt() != (int) crc.getValue()) {
        throw new IOException("CRC mismatch");
      }
      boolean applicable = in.readShort() == VERSION && in.readUTF().equals(bootId);
      return applicable ? decode(in) : null;
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException | IndexOutOfBoundsException e) {
      log.warn(
          "The file that records how much of a log segment is already verified is damaged; log"
              + " recovery scans the whole segment instead. No action is needed file={} reason={}",
          path,
          e.toString());
      return null;
    }
  }

  private static RecoveryMark decode(DataInputStream in) throws IOException {
    long offset = in.readLong();
    List<LeaderEpochFileCache.Entry> epochs = new ArrayList<>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      epochs.add(new LeaderEpochFileCache.Entry(in.readInt(), in.readLong()));
    }
    List<ProducerStateEntry> producers = new ArrayList<>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      producers.add(readProducer(in));
      ProducerBudget.onLoaded(producers.size());
    }
    return new RecoveryMark(offset, epochs, producers);
  }

  private static ProducerStateEntry readProducer(DataInputStream in) throws IOException {
    ProducerStateEntry producer = new ProducerStateEntry(in.readLong());
    producer.epoch = in.readShort();
    producer.coordinatorEpoch = in.readInt();
    long lastTimestamp = in.readLong();
    producer.txnFirstOffset = in.readLong();
    for (int remaining = in.readByte(); remaining > 0; remaining--) {
      producer.add(
          new ProducerStateEntry.BatchMetadata(
              in.readInt(), in.readLong(), in.readInt(), in.readLong()));
    }
    producer.lastTimestamp = lastTimestamp;
    return producer;
  }

  /**
   * Deletes the file that stores the offset at which crash recovery starts scanning. A truncation
   * or repair of the log makes that offset invalid.
   */
  static void delete(Path directory) {
    SegmentFiles.delete(directory.resolve(FILE));
  }
}
