package io.castellan.server.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a half-closed or closing connection once it stops making progress. Nothing else would
 * close it, because no more input arrives and a dead peer is only detected by a write. Owned by the
 * connection's event loop.
 */
final class StalledConnectionTimer implements Runnable {
  /**
   * How long a half-closed or closing connection stays open while the peer does not read its
   * responses.
   */
  static final long PERIOD_MS = 60_000;

  /**
   * How many periods of {@link #PERIOD_MS} a half-closed or closing connection may wait for the
   * server to produce a response. After that, the connection is closed.
   */
  static final int MAX_SILENT_PERIODS = 10;

  private static final Logger log = LoggerFactory.getLogger(StalledConnectionTimer.class);

  private final Channel channel;
  private long lastPosition;
  private boolean flushed;
  private int stalledPeriods;

  private StalledConnectionTimer(Channel channel) {
    this.channel = channel;
    this.lastPosition = position();
  }

  static StalledConnectionTimer start(Channel channel) {
    StalledConnectionTimer timer = new StalledConnectionTimer(channel);
    Future<?> ticks =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(timer, PERIOD_MS, PERIOD_MS, TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(closed -> ticks.cancel(false));
    return timer;
  }

  void onFlush() {
    flushed = true;
  }

  @Override
  public void run() {
    long position = position();
    stalledPeriods = flushed || position != lastPosition ? 0 : stalledPeriods + 1;
    lastPosition = position;
    flushed = false;
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    boolean unread = unsent != null && !unsent.isEmpty();
    if (stalledPeriods >= (unread ? 1 : MAX_SILENT_PERIODS)) {
      log.info(
          "Closing a client connection without delivering its last response, because {} peer={}"
              + " waitedMs={}",
          unread
              ? "the client is not reading"
              : "the client has closed its side and no response is ready",
          channel.remoteAddress(),
          stalledPeriods * PERIOD_MS);
      InboundBackpressureHandler.abort(channel);
    }
  }

  /**
   * Returns a progress marker for the connection's output, which changes whenever more bytes have
   * been written to the socket.
   */
  private long position() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    return unsent == null ? 0 : unsent.currentProgress() - unsent.totalPendingWriteBytes();
  }
}
