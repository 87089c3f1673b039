package io.castellan.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Executor;

/**
 * Lets the server keep sending TLS responses after the peer has half-closed the connection. It
 * precedes the {@link SslHandler} and reads only TLS record headers. Owned by the connection's
 * event loop.
 *
 * <ul>
 *   <li>On {@link ChannelInputShutdownEvent}, the SslHandler drops input that it has not yet
 *       decrypted. Requests would be lost if the handshake were still running. This handler
 *       therefore swallows that event and fires {@link ConnectionHalfCloseEvent#CLOSED} after the
 *       handshake.
 *   <li>A TLS 1.2 engine closes its output when it receives a close_notify alert (RFC 5246, 7.2.1).
 *       This handler therefore drops any alert that follows application data and treats it as the
 *       end of input. A truncation attack is not possible, because only complete requests are
 *       served.
 *   <li>TLS 1.3 supports half-close (RFC 8446, 6.1). Its alerts look like application data and are
 *       passed on.
 * </ul>
 */
final class TlsHalfCloseHandler extends ChannelInboundHandlerAdapter {
  private static final int ALERT = 21;
  private static final int HANDSHAKE = 22;
  private static final int APPLICATION_DATA = 23;

  /** The size of a TLS record header: type (1 byte), version (2 bytes) and length (2 bytes). */
  private static final int HEADER_BYTES = 5;

  private boolean started;
  private boolean sawApplicationData;
  private boolean ended;
  private int headerBytes;
  private int lastTwoHeaderBytes;
  private int bodyBytesLeft;

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf input = (ByteBuf) message;
    if (ended) {
      input.release();
      return;
    }
    if (!started && input.isReadable()) {
      started = true;
      if (input.getByte(input.readerIndex()) != HANDSHAKE) {
        ctx.fireChannelRead(input);
        // The first byte is not a TLS handshake, so this handler is not needed. Either the port
        // also accepts plaintext, or the client is misconfigured.
        ctx.pipeline().remove(this);
        return;
      }
    }
    int alert = findAlert(input);
    if (alert < 0) {
      ctx.fireChannelRead(input);
    } else {
      ctx.fireChannelRead(input.writerIndex(alert));
      endInput(ctx);
    }
  }

  /**
   * Returns the buffer index of a TLS alert record that follows application data, or -1 if there is
   * none.
   */
  private int findAlert(ByteBuf input) {
    int position = input.readerIndex();
    while (position < input.writerIndex()) {
      if (bodyBytesLeft > 0) {
        int skipped = Math.min(bodyBytesLeft, input.writerIndex() - position);
        position += skipped;
        bodyBytesLeft -= skipped;
        continue;
      }
      int next = input.getUnsignedByte(position);
      if (headerBytes == 0) {
        if (next == ALERT && sawApplicationData) {
          return position;
        }
        sawApplicationData |= next == APPLICATION_DATA;
      }
      position++;
      lastTwoHeaderBytes = ((lastTwoHeaderBytes << Byte.SIZE) | next) & 0xffff;
      if (++headerBytes == HEADER_BYTES) {
        headerBytes = 0;
        bodyBytesLeft = lastTwoHeaderBytes;
      }
    }
    return -1;
  }

  /**
   * Returns how many bytes of an incomplete TLS record have been read but cannot be decrypted yet.
   */
  int incompleteRecordBytes() {
    return bodyBytesLeft > 0 ? HEADER_BYTES + lastTwoHeaderBytes - bodyBytesLeft : headerBytes;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (!(event instanceof ChannelInputShutdownEvent)) {
      ctx.fireUserEventTriggered(event);
    } else if (!ended) {
      endInput(ctx);
    }
  }

  private void endInput(ChannelHandlerContext ctx) {
    ended = true;
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    if (tls == null || !sawApplicationData) {
      // The peer sent no request, so there is no response to wait for.
      ctx.channel().close();
      return;
    }
    // Fire the end-of-input event only after the SslHandler has delivered the first decrypted
    // bytes. The SslHandler may do that in a task that it queues after the handshake, so two nested
    // execute() calls are needed to run later. If the handshake fails or times out, the connection
    // is closed anyway.
    Executor loop = ctx.executor();
    Runnable fire = () -> ctx.fireUserEventTriggered(ConnectionHalfCloseEvent.CLOSED);
    tls.handshakeFuture().addListener(done -> loop.execute(() -> loop.execute(fire)));
  }
}
