package io.castellan.server.net;

import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import java.util.concurrent.TimeUnit;

/**
 * Chooses how a socket waits for the rest of a partly received request. Owned by the connection's
 * event loop.
 *
 * <p>Most clients send a request without pausing, so a {@link ReceiveLowWatermark} saves wakeups. A
 * client that uses Nagle's algorithm, such as librdkafka 2.0, may instead hold back the rest until
 * the first part is acknowledged. Linux delays that ACK by 40 ms, expecting to send it with the
 * response. After repeated stalls, each part is therefore read and acknowledged at once ({@code
 * TCP_QUICKACK}). That is not the default, because it costs extra packets.
 */
final class PartialRequestSocketTuner {
  /** A little less than Linux's shortest delayed ACK timeout. */
  static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  /** Two stalls must fall within this many partial reads. A single one may be a GC pause. */
  static final int STALL_WINDOW_READS = 32;

  /** Quick ACKs end after this many partial reads, in case the stalls had another cause. */
  static final int QUICK_ACK_READS = 50_000;

  private final EpollSocketChannel channel;
  private final ReceiveLowWatermark lowWatermark;
  private boolean optionRejected;
  private boolean waiting;
  private long lastReadNanos;
  private long partialReads;
  private long stallWindowEndRead;
  private long quickAckEndRead;

  PartialRequestSocketTuner(EpollSocketChannel channel) {
    this.channel = channel;
    this.lowWatermark = new ReceiveLowWatermark(channel);
  }

  /** Returns whether the last read ended within a request. */
  boolean isWaiting() {
    return waiting;
  }

  /**
   * Updates the socket's options after a read.
   *
   * @param missingBytes a lower bound for the bytes that the socket must still deliver to complete
   *     the request, or 0 if the connection is not waiting for the rest of a request
   */
  void onRead(long missingBytes, long nowNanos) {
    if (waiting && nowNanos - lastReadNanos >= STALL_NANOS) {
      if (partialReads < stallWindowEndRead) {
        quickAckEndRead = partialReads + QUICK_ACK_READS;
      }
      stallWindowEndRead = partialReads + STALL_WINDOW_READS;
    }
    lastReadNanos = nowNanos;
    waiting = missingBytes > 0;
    if (waiting) {
      partialReads++;
    }
    boolean quickAck = waiting && partialReads <= quickAckEndRead;
    if (!optionRejected && channel.isOpen()) {
      setOptions(quickAck ? 0 : missingBytes, quickAck);
    }
  }

  private void setOptions(long awaitedBytes, boolean quickAck) {
    try {
      lowWatermark.update(awaitedBytes);
      if (quickAck) {
        channel.config().setTcpQuickAck(true); // The kernel clears this option by itself.
      }
    } catch (ChannelException e) {
      // A sandbox or emulator may lack these options. The connection works without them.
      optionRejected = true;
    }
  }
}
