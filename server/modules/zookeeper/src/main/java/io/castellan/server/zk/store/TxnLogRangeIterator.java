package io.castellan.server.zk.store;

import io.castellan.server.storage.StorageException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Iterates in order over the logged transactions between two zxids. Not thread-safe. */
public final class TxnLogRangeIterator implements AutoCloseable {
  private static final int EPOCH_SHIFT = 32;

  private final TxnLogTailingReader cursor;
  private final Path firstFile;
  private final int maxLengthBytes;
  private final long untilZxid;
  private long lastZxid;
  private boolean finished;

  TxnLogRangeIterator(
      TxnLogTailingReader cursor,
      Path firstFile,
      int maxLengthBytes,
      long afterZxid,
      long untilZxid) {
    this.cursor = cursor;
    this.firstFile = firstFile;
    this.maxLengthBytes = maxLengthBytes;
    this.lastZxid = afterZxid;
    this.untilZxid = untilZxid;
  }

  /** Returns whether this iterator has returned every transaction in its zxid range. */
  public boolean isFinished() {
    return finished;
  }

  /**
   * Returns the next transaction, or null if the range is finished or the transaction is not yet
   * written.
   *
   * @throws StorageException if there is a zxid gap or a file cannot be read
   */
  public @Nullable LoggedTxn next() {
    while (!finished) {
      ByteBuf txnBytes = cursor.next();
      if (txnBytes == null) {
        return null;
      }
      long zxid = txnBytes.getLong(TxnLogFormat.ZXID_POSITION);
      if (zxid > lastZxid) {
        checkNoGap(zxid);
        lastZxid = zxid;
        finished = zxid >= untilZxid;
        if (!finished) {
          return LoggedTxn.read(new JuteReader(txnBytes, maxLengthBytes));
        }
      }
    }
    return null;
  }

  private void checkNoGap(long zxid) {
    boolean sameEpoch = zxid >> EPOCH_SHIFT == lastZxid >> EPOCH_SHIFT;
    if (sameEpoch && zxid != lastZxid + 1) {
      throw StorageException.invalidState(
          firstFile,
          "transactions 0x"
              + Long.toHexString(lastZxid + 1)
              + " to 0x"
              + Long.toHexString(zxid - 1)
              + " are missing from this log or a later one");
    }
  }

  @Override
  public void close() {
    cursor.close();
  }
}
