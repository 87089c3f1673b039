package io.castellan.server.zk.quorum.election;

import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.ElectionMessage;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes and encodes notifications on one election connection. Owned by its event loop.
 *
 * <p>A connecting peer must first identify itself with an initial message (the hello), which has a
 * size limit and must arrive within a timeout.
 */
final class ElectionNotificationChannel extends ByteToMessageDecoder {
  private static final Logger log = LoggerFactory.getLogger(ElectionNotificationChannel.class);
  private static final int HELLO_TIMEOUT_MS = 5000;

  private final Listener listener;
  private long peer;
  private boolean helloReceived;
  private boolean rejected;
  private boolean receivedInThisRead;

  /**
   * The latest election notification to send, which is kept here until the channel is writable
   * again.
   */
  private @Nullable ElectionMessage pendingMessage;

  /**
   * A listener for the messages and the closing of an election connection. It is called on the
   * connection's event loop.
   */
  interface Listener {
    /**
     * Called when the peer on an incoming election connection has sent its initial message with its
     * server ID.
     *
     * @return the reason to reject the connection, or null to accept it
     */
    @Nullable String onHello(ChannelHandlerContext context, ElectionHello hello);

    /** Called for each election notification that the peer sends. */
    void onMessage(long from, ElectionMessage message);

    /** Runs a task once all notifications received so far are processed. */
    void afterMessages(Runnable task);

    /** Called when the election connection to a peer has closed. */
    void onClosed(long peer, ChannelHandlerContext context);
  }

  private ElectionNotificationChannel(Listener listener, long peer, boolean helloReceived) {
    this.listener = listener;
    this.peer = peer;
    this.helloReceived = helloReceived;
  }

  static ElectionNotificationChannel accepted(Listener listener) {
    return new ElectionNotificationChannel(listener, -1, false);
  }

  static ElectionNotificationChannel outbound(Listener listener, long peer) {
    return new ElectionNotificationChannel(listener, peer, true);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!helloReceived) {
      context
          .executor()
          .schedule(() -> closeIfSilent(context), HELLO_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void closeIfSilent(ChannelHandlerContext context) {
    if (!helloReceived && context.channel().isActive()) {
      reject(context, "the peer did not identify itself within " + HELLO_TIMEOUT_MS + " ms");
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (rejected) {
      // The connection has been rejected and the reason logged, so discard further input silently.
      in.skipBytes(in.readableBytes());
      return;
    }
    if (!helloReceived) {
      if (in.readableBytes() >= ElectionHello.neededBytes(in)) {
        ElectionHello hello = ElectionHello.read(new JuteReader(in));
        helloReceived = true;
        peer = hello.serverId();
        String rejection = listener.onHello(context, hello);
        if (rejection != null) {
          reject(context, rejection);
        }
      }
      return;
    }
    if (in.readableBytes() < Integer.BYTES) {
      return;
    }
    int length = in.getInt(in.readerIndex());
    if (length <= 0 || length > ElectionMessage.MAX_BYTES) {
      throw JuteException.of("message length", length, "1.." + ElectionMessage.MAX_BYTES);
    }
    if (in.readableBytes() < Integer.BYTES + length) {
      return;
    }
    in.skipBytes(Integer.BYTES);
    ByteBuf body = in.readSlice(length);
    if (length >= ElectionMessage.MIN_BYTES) {
      // As in Apache ZooKeeper, an election message shorter than the minimum length is ignored.
      receivedInThisRead = true;
      listener.onMessage(
          peer, ElectionMessage.read(new JuteReader(body, ElectionMessage.MAX_BYTES)));
    }
  }

  /** Applies backpressure: stops reading until the notifications received so far are processed. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    super.channelReadComplete(context);
    if (receivedInThisRead) {
      receivedInThisRead = false;
      context.channel().config().setAutoRead(false);
      listener.afterMessages(() -> context.channel().config().setAutoRead(true));
    }
  }

  /** Sends a notification. If the peer is not reading, only the latest one is kept. */
  void send(ChannelHandlerContext context, ElectionMessage message) {
    if (context.channel().isWritable()) {
      context.writeAndFlush(encode(context, message));
    } else {
      pendingMessage = message;
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    ElectionMessage last = pendingMessage;
    if (last != null && context.channel().isWritable()) {
      pendingMessage = null;
      context.writeAndFlush(encode(context, last));
    }
    context.fireChannelWritabilityChanged();
  }

  static ByteBuf encode(ChannelHandlerContext context, ElectionMessage message) {
    ByteBuf buf = context.alloc().buffer();
    JuteWriter writer = new JuteWriter(buf);
    int mark = writer.beginLength();
    message.write(writer);
    writer.endLength(mark);
    return buf;
  }

  static ByteBuf encode(ChannelHandlerContext context, ElectionHello hello) {
    ByteBuf buf = context.alloc().buffer();
    hello.write(new JuteWriter(buf));
    return buf;
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    // Pretend that the peer's initial message has arrived, so that the timeout for that message
    // does nothing once this handler is removed.
    helloReceived = true;
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    listener.onClosed(peer, context);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException && cause.getCause() instanceof JuteException bad) {
      reject(context, String.valueOf(bad.getMessage()));
    } else if (cause instanceof IOException) {
      log.debug("Lost an election connection peer={} reason={}", peer, cause.toString());
    } else {
      log.error("Closing an election connection after an unexpected error peer={}", peer, cause);
    }
    context.close();
  }

  /** Closes the connection to an unknown or misbehaving peer and logs the reason once. */
  private void reject(ChannelHandlerContext context, String reason) {
    if (rejected) {
      return;
    }
    rejected = true;
    log.warn(
        "Closing an election connection: {} address={}", reason, context.channel().remoteAddress());
    context.close();
  }
}
