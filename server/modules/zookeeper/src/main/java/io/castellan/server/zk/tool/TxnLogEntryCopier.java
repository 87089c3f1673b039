package io.castellan.server.zk.tool;

import io.castellan.server.storage.AppendOnlyFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.store.TxnLogFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes a new transaction log file from the entries of another. */
final class TxnLogEntryCopier implements AutoCloseable {
  private static final int EXIT_CANNOT_WRITE = 1;
  private static final int BUFFER_BYTES = 1 << 16;

  private final AppendOnlyFile file;
  private final ByteBuf buffer = Unpooled.buffer();

  TxnLogEntryCopier(Path path, long dbid) throws ZkToolException {
    if (Files.exists(path)) {
      throw new ZkToolException(
          EXIT_CANNOT_WRITE, "Recovery file " + path + " already exists or not writable");
    }
    this.file = AppendOnlyFile.create(path);
    buffer.writeInt(TxnLogFormat.MAGIC).writeInt(TxnLogFormat.VERSION).writeLong(dbid);
  }

  void append(byte[] txnBytes, long checksum) {
    buffer
        .writeLong(checksum)
        .writeInt(txnBytes.length)
        .writeBytes(txnBytes)
        .writeByte(TxnLogFormat.END_BYTE);
    if (buffer.readableBytes() >= BUFFER_BYTES) {
      write();
    }
  }

  /** Writes any buffered entries to the new log file and fsyncs the file. */
  void finish() {
    write();
    file.fsync(true);
  }

  /**
   * Deletes the partly written output file, so that it is not mistaken for a repaired transaction
   * log.
   */
  void delete() {
    try {
      Files.deleteIfExists(file.path());
    } catch (java.io.IOException e) {
      throw StorageException.failed("delete", file.path(), e);
    }
  }

  private void write() {
    file.append(buffer);
    buffer.clear();
  }

  @Override
  public void close() {
    file.close();
  }
}
