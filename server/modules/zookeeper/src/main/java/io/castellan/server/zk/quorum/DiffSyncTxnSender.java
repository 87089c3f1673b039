package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.store.DiffSyncTxnLogReader;
import io.castellan.server.zk.store.TxnLogRangeIterator;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.txn.LoggedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.stream.ChunkedInput;
import io.netty.handler.stream.ChunkedWriteHandler;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams committed transactions from the transaction log to a learner. A dedicated lane reads the
 * log, staying at most one chunk ahead of what has been sent. Memory use is therefore bounded, and
 * neither a slow disk nor a slow learner blocks other work. Owned by the connection's event loop,
 * except for the fields that the reading lane uses.
 */
final class DiffSyncTxnSender implements ChunkedInput<ByteBuf> {
  private static final Logger log = LoggerFactory.getLogger(DiffSyncTxnSender.class);
  private static final int CHUNK_BYTES = 1 << 16;

  /**
   * How often a DIFF sync polls the transaction log while it waits for committed transactions to be
   * written to the log.
   */
  private static final int POLL_INTERVAL_MS = 5;

  /**
   * The maximum number of times to poll the transaction log for transactions that have not been
   * written yet. If they are still missing after that, the disk is so slow that a SNAP sync is
   * better for the learner.
   */
  private static final int MAX_POLLS = 2000;

  private final Lane lane;
  private final DiffSyncTxnLogReader syncSource;
  private final Channel channel;
  private final long afterZxid;
  private final long untilZxid;

  // The following fields are owned by the connection's event loop.
  private @Nullable ByteBuf readyChunk;
  private boolean reading;
  private boolean ended;
  private boolean closed;
  private long sentBytes;

  // The following fields are owned by the lane that reads the transaction log.
  private @Nullable TxnLogRangeIterator range;
  private int polls;

  /**
   * Creates a stream of logged transactions for a learner's DIFF sync.
   *
   * @param lane the lane that reads the transaction log; it must not run latency-sensitive work
   */
  DiffSyncTxnSender(
      Lane lane, DiffSyncTxnLogReader syncSource, Channel channel, long afterZxid, long untilZxid) {
    this.lane = lane;
    this.syncSource = syncSource;
    this.channel = channel;
    this.afterZxid = afterZxid;
    this.untilZxid = untilZxid;
  }

  @Override
  public boolean isEndOfInput() {
    return closed || (ended && readyChunk == null);
  }

  /**
   * Delegates to the {@code readChunk} overload that takes an allocator. Netty has deprecated this
   * method but still requires it.
   */
  @Override
  @Deprecated
  // Only Netty calls this deprecated method, so there are no callers to migrate.
  @SuppressWarnings("InlineMeSuggester")
  public @Nullable ByteBuf readChunk(ChannelHandlerContext context) {
    return readChunk(context.alloc());
  }

  /**
   * Returns the next chunk of transactions, or null if it is still being read from disk. The
   * transfer is resumed when the read completes.
   */
  @Override
  public @Nullable ByteBuf readChunk(ByteBufAllocator allocator) {
    ByteBuf next = readyChunk;
    readyChunk = null;
    if (!reading && !ended && !closed) {
      reading = true;
      lane.execute(this::read);
    }
    if (next != null) {
      sentBytes += next.readableBytes();
    }
    return next;
  }

  /**
   * Reads the next chunk of transactions from the log. Runs on the lane that reads the log for
   * syncing learners.
   */
  private void read() {
    ByteBuf chunk = PooledByteBufAllocator.DEFAULT.buffer(CHUNK_BYTES);
    try {
      TxnLogRangeIterator iterator = range;
      if (iterator == null) {
        iterator = syncSource.between(afterZxid, untilZxid);
        range = iterator;
      }
      fill(chunk, iterator);
      if (chunk.isReadable() || iterator.isFinished()) {
        deliver(chunk, iterator.isFinished());
      } else {
        chunk.release();
        readLater(iterator);
      }
    } catch (StorageException | JuteException e) {
      chunk.release();
      fail(String.valueOf(e.getMessage()));
    }
  }

  private static void fill(ByteBuf chunk, TxnLogRangeIterator iterator) {
    while (chunk.readableBytes() < CHUNK_BYTES) {
      LoggedTxn txn = iterator.next();
      if (txn == null) {
        return;
      }
      ZabMessageEncoder.write(new ZabMessage.Proposal(txn), chunk);
      ZabMessageEncoder.write(new ZabMessage.Commit(txn.zxid()), chunk);
    }
  }

  private void readLater(TxnLogRangeIterator iterator) {
    if (!channel.isActive()) {
      iterator.close();
    } else if (polls++ < MAX_POLLS) {
      lane.schedule(POLL_INTERVAL_MS, this::read);
    } else {
      fail("timed out waiting for the log to reach zxid 0x" + Long.toHexString(untilZxid));
    }
  }

  private void deliver(ByteBuf chunk, boolean last) {
    if (last) {
      closeRange();
    }
    try {
      channel.eventLoop().execute(() -> onRead(chunk, last));
    } catch (RejectedExecutionException eventLoopEnded) {
      chunk.release();
      closeRange();
    }
  }

  private void onRead(ByteBuf chunk, boolean last) {
    reading = false;
    ended = last;
    if (closed) {
      chunk.release();
      lane.execute(this::closeRange);
      return;
    }
    readyChunk = chunk;
    ChunkedWriteHandler writer = channel.pipeline().get(ChunkedWriteHandler.class);
    if (writer != null) {
      writer.resumeTransfer();
    }
  }

  private void fail(String reason) {
    log.warn(
        "Disconnecting a learner because its DIFF cannot be read from the transaction log: {}",
        reason);
    syncSource.markUnreadableBefore(untilZxid);
    closeRange();
    channel.close();
  }

  private void closeRange() {
    TxnLogRangeIterator iterator = range;
    range = null;
    if (iterator != null) {
      iterator.close();
    }
  }

  /**
   * Releases the unsent data and closes the log reader. Called when all transactions have been sent
   * or the connection has closed.
   */
  @Override
  public void close() {
    closed = true;
    ByteBuf unsentChunk = readyChunk;
    readyChunk = null;
    if (unsentChunk != null) {
      unsentChunk.release();
    }
    if (!reading) {
      lane.execute(this::closeRange);
    }
  }

  /** Returns -1, because the length is unknown until the log has been read. */
  @Override
  public long length() {
    return -1;
  }

  @Override
  public long progress() {
    return sentBytes;
  }
}
