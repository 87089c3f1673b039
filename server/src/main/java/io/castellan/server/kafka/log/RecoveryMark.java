package io.castellan.server.kafka.log;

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
 * Where the recovery of a log's last segment may begin if its broker was killed while the machine
 * ran on, and what the log remembered there: the file {@code castellan.mark}. It is never forced,
 * and counts only during the same start of the machine, whose id it holds: then all that had been
 * written before it should be there. A volume can lose unflushed pages without a reboot, so the
 * skipped batches are checked after the start; see {@link Verification}.
 *
 * <pre>
 * crc uint32 (CRC-32C over what follows), version int16 = 0, machineStart utf, offset int64,
 * epochs int32, each: epoch int32, startOffset int64;
 * producers int32, each: producerId int64, epoch int16, coordinatorEpoch int32, lastTimestamp int64,
 * txnFirstOffset int64, batches int8, each: lastSequence int32, lastOffset int64, offsetDelta int32, timestamp int64
 * </pre>
 *
 * @param offset the end of the log when it was written, exclusively
 * @param epochs of the records before it
 * @param producers with all batches that are remembered, which a snapshot does not have: a client
 *     that had no answers sends them again
 */
record RecoveryMark(long offset, List<LeaderEpochs.Entry> epochs, List<ProducerState> producers) {
  private static final Logger log = LoggerFactory.getLogger(RecoveryMark.class);

  /** The file's name. */
  static final String FILE = "castellan.mark";

  private static final int VERSION = 0;
  private static final int CRC_BYTES = 4;

  /** The epoch of the last record before the mark. */
  int latestEpoch() {
    return epochs.isEmpty() ? LeaderEpochs.UNDEFINED_EPOCH : epochs.get(epochs.size() - 1).epoch();
  }

  /** Writes the mark of a log in the place of the one before. */
  void write(Path directory, String machineStart) {
    Path temporary = directory.resolve(FILE + ".tmp");
    try {
      byte[] bytes = encode(machineStart);
      CRC32C crc = new CRC32C();
      crc.update(bytes, CRC_BYTES, bytes.length - CRC_BYTES);
      ByteBuffer.wrap(bytes).putInt((int) crc.getValue());
      Files.write(temporary, bytes);
      Files.move(temporary, directory.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw StorageException.failed("write", temporary, e);
    }
  }

  private byte[] encode(String machineStart) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(0);
    out.writeShort(VERSION);
    out.writeUTF(machineStart);
    out.writeLong(offset);
    out.writeInt(epochs.size());
    for (LeaderEpochs.Entry entry : epochs) {
      out.writeInt(entry.epoch());
      out.writeLong(entry.startOffset());
    }
    out.writeInt(producers.size());
    for (ProducerState producer : producers) {
      write(producer, out);
    }
    return bytes.toByteArray();
  }

  private static void write(ProducerState producer, DataOutputStream out) throws IOException {
    out.writeLong(producer.producerId);
    out.writeShort(producer.epoch);
    out.writeInt(producer.coordinatorEpoch);
    out.writeLong(producer.lastTimestamp);
    out.writeLong(producer.txnFirstOffset);
    List<ProducerState.Batch> batches = producer.batches();
    out.writeByte(batches.size());
    for (ProducerState.Batch batch : batches) {
      out.writeInt(batch.lastSequence());
      out.writeLong(batch.lastOffset());
      out.writeInt(batch.offsetDelta());
      out.writeLong(batch.timestamp());
    }
  }

  /** The mark of a log, if it has one of this start of the machine. */
  static @Nullable RecoveryMark read(Path directory, String machineStart) {
    Path path = directory.resolve(FILE);
    try {
      byte[] bytes = Files.readAllBytes(path);
      CRC32C crc = new CRC32C();
      crc.update(bytes, CRC_BYTES, Math.max(0, bytes.length - CRC_BYTES));
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
      if (in.readInt() != (int) crc.getValue()) {
        throw new IOException("wrong checksum");
      }
      boolean counts = in.readShort() == VERSION && in.readUTF().equals(machineStart);
      return counts ? decode(in) : null;
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException | IndexOutOfBoundsException e) {
      log.warn(
          "Recovery mark is damaged; reading the whole segment instead file={} reason={}",
          path,
          e.toString());
      return null;
    }
  }

  private static RecoveryMark decode(DataInputStream in) throws IOException {
    long offset = in.readLong();
    List<LeaderEpochs.Entry> epochs = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      epochs.add(new LeaderEpochs.Entry(in.readInt(), in.readLong()));
    }
    List<ProducerState> producers = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      producers.add(readProducer(in));
    }
    return new RecoveryMark(offset, epochs, producers);
  }

  private static ProducerState readProducer(DataInputStream in) throws IOException {
    ProducerState producer = new ProducerState(in.readLong());
    producer.epoch = in.readShort();
    producer.coordinatorEpoch = in.readInt();
    long lastTimestamp = in.readLong();
    producer.txnFirstOffset = in.readLong();
    for (int left = in.readByte(); left > 0; left--) {
      producer.add(
          new ProducerState.Batch(in.readInt(), in.readLong(), in.readInt(), in.readLong()));
    }
    producer.lastTimestamp = lastTimestamp;
    return producer;
  }

  /** The log no longer has the records before it. */
  static void delete(Path directory) {
    SegmentFiles.delete(directory.resolve(FILE));
  }
}
