package io.castellan.server.kafka.network;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.util.concurrent.TimeUnit;

/**
 * Notifies {@link KafkaConnection} when nothing has been received or sent for {@code
 * connections.max.idle.ms}.
 *
 * <p>Netty's all-idle timer is not used, because it adds a listener to every write, which makes
 * small responses much more expensive. This class uses the read-idle timer and also resets it on a
 * flush. Owned by the connection's event loop.
 */
final class IdleConnectionTimer extends IdleStateHandler {
  private boolean inReadComplete;

  /** How much of the response being sent had been written to the socket at the last idle check. */
  private long lastWriteProgress;

  IdleConnectionTimer(long maxIdleMs) {
    super(maxIdleMs, 0, 0, TimeUnit.MILLISECONDS);
  }

  /**
   * Skips resetting the idle timer for flushes that happen during {@code channelReadComplete}. Most
   * responses are flushed there, and the socket read has just reset the timer anyway.
   */
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
    inReadComplete = true;
    super.channelReadComplete(ctx);
    inReadComplete = false;
  }

  /** Treats a client that slowly reads a large response as active, as long as it makes progress. */
  @Override
  protected void channelIdle(ChannelHandlerContext ctx, IdleStateEvent event) throws Exception {
    ChannelOutboundBuffer unsent = ctx.channel().unsafe().outboundBuffer();
    boolean clientIsReading = false;
    if (unsent != null && !unsent.isEmpty()) {
      long writeProgress = unsent.currentProgress() - unsent.totalPendingWriteBytes();
      clientIsReading = writeProgress != lastWriteProgress;
      lastWriteProgress = writeProgress;
    }
    if (!clientIsReading) {
      super.channelIdle(ctx, event);
    }
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    if (!inReadComplete) {
      resetReadTimeout();
    }
    ctx.flush();
  }
}
