package io.castellan.server.console.history;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An append-only file that holds the metric samples that are not archived yet, so that they survive
 * a restart or a crash. Its file lock keeps other processes from using the metric history files.
 * Not thread-safe.
 *
 * <p>Each entry consists of a length, a CRC32C and one row of a {@link MetricSampleTable}. The file
 * is never fsynced, because it shares a disk with Kafka's logs and only metric history is at risk.
 */
final class RecentMetricSamplesFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RecentMetricSamplesFile.class);

  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  /**
   * The maximum size of one serialized row of samples. No valid row is this large; the limit keeps
   * a corrupt length field from exhausting the heap.
   */
  private static final int MAX_ROW_BYTES = 8 << 20;

  private final RandomAccessFile file;
  private int writtenRows;
  private long validBytes;

  private RecentMetricSamplesFile(RandomAccessFile file) {
    this.file = file;
  }

  /**
   * Opens and locks a journal, and loads its rows into the given empty table. Loading stops at the
   * first corrupt row.
   *
   * @throws IOException on an I/O error, or if another console has locked the journal
   */
  static RecentMetricSamplesFile open(Path path, MetricSampleTable table) throws IOException {
    RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
    try {
      if (!tryLock(file)) {
        throw new IOException("another console uses " + path);
      }
      RecentMetricSamplesFile journal = new RecentMetricSamplesFile(file);
      long length = file.length();
      journal.recover(table);
      if (journal.validBytes < length) {
        log.warn(
            "Dropped a damaged or incomplete part of the console's metric history file={} bytes={}",
            path,
            length - journal.validBytes);
      }
      return journal;
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  private static boolean tryLock(RandomAccessFile file) throws IOException {
    try {
      return file.getChannel().tryLock() != null;
    } catch (OverlappingFileLockException lockedInThisProcess) {
      return false;
    }
  }

  private void recover(MetricSampleTable table) throws IOException {
    long length = file.length();
    while (length - validBytes > HEADER_BYTES) {
      long header = file.readLong();
      int size = (int) (header >> Integer.SIZE);
      if (size <= 0 || size > Math.min(MAX_ROW_BYTES, length - validBytes - HEADER_BYTES)) {
        break;
      }
      byte[] row = new byte[size];
      file.readFully(row);
      if (checksum(row) != (int) header) {
        break;
      }
      table.readRow(new DataInputStream(new ByteArrayInputStream(row)));
      writtenRows++;
      validBytes += HEADER_BYTES + size;
    }
    file.setLength(validBytes);
  }

  /**
   * Appends the table's rows that are not yet in the journal, including rows that an earlier call
   * failed to write.
   */
  void catchUp(MetricSampleTable table) throws IOException {
    while (writtenRows < table.rowCount()) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      table.writeRow(writtenRows, new DataOutputStream(bytes));
      byte[] row = bytes.toByteArray();
      ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + row.length);
      file.seek(validBytes);
      file.write(frame.putInt(row.length).putInt(checksum(row)).put(row).array());
      writtenRows++;
      validBytes += frame.capacity();
    }
  }

  /** Deletes the recent metric samples that were saved for a restart. */
  void clear() throws IOException {
    writtenRows = 0;
    validBytes = 0;
    file.setLength(0);
  }

  long sizeBytes() {
    return validBytes;
  }

  private static int checksum(byte[] row) {
    CRC32C checksum = new CRC32C();
    checksum.update(row);
    return (int) checksum.getValue();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
