package io.castellan.server.zk;

import io.castellan.server.zk.metrics.ZkConnectionMetrics;
import io.castellan.server.zk.request.ZkOutgoingFrame;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encodes all responses and watch events of one flush into a single buffer, so that many small
 * responses cost one system call and one entry in the channel's outbound queue. Owned by the
 * connection's event loop.
 */
final class ZkFrameWriter extends ChannelOutboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(ZkFrameWriter.class);
  private static final int INITIAL_BUFFER_BYTES = 512;
  private static final int MAX_BUFFER_BYTES = 64 * 1024;

  /**
   * A client that leaves more than this many bytes unread is disconnected. It can set its watches
   * again when it reconnects.
   */
  private static final long MAX_UNREAD_BYTES = 32L * 1024 * 1024;

  private final ZkResponseSizeRecorder sentStats;
  private @Nullable ByteBuf buffer;
  private boolean closing;

  ZkFrameWriter(ZkConnectionMetrics metrics) {
    this.sentStats = new ZkResponseSizeRecorder(metrics);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (!(message instanceof ZkOutgoingFrame frame)) {
      writeBuffer(context);
      context.write(message, promise);
      return;
    }
    ByteBuf target = buffer;
    if (target == null) {
      target = context.alloc().ioBuffer(INITIAL_BUFFER_BYTES);
      buffer = target;
    }
    JuteWriter writer = new JuteWriter(target);
    int before = target.writerIndex();
    int mark = writer.beginLength();
    frame.write(writer);
    writer.endLength(mark);
    sentStats.add(frame.isEvent(), target.writerIndex() - before);
    if (target.readableBytes() >= MAX_BUFFER_BYTES) {
      writeBuffer(context);
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    writeBuffer(context);
    context.flush();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (buffer != null) {
      buffer.release();
      buffer = null;
    }
  }

  private void writeBuffer(ChannelHandlerContext context) {
    ByteBuf pending = buffer;
    if (pending != null) {
      buffer = null;
      closeIfClientNotReading(context);
      sentStats.publish();
      context.write(pending, context.voidPromise());
    }
  }

  /**
   * Closes the connection if the client has left too many bytes unread. Only watch events can cause
   * this, because responses are not written while the channel is unwritable. The buffer that is
   * about to be written does not count, so a single large response may exceed the limit.
   */
  private void closeIfClientNotReading(ChannelHandlerContext context) {
    ChannelOutboundBuffer unsent = context.channel().unsafe().outboundBuffer();
    if (!closing && unsent != null && unsent.totalPendingWriteBytes() > MAX_UNREAD_BYTES) {
      closing = true;
      log.warn(
          "Closing connection because the client is not reading its responses and watch events"
              + " unreadBytes={} limitBytes={} client={}",
          unsent.totalPendingWriteBytes(),
          MAX_UNREAD_BYTES,
          context.channel().remoteAddress());
      context.close();
    }
  }
}
