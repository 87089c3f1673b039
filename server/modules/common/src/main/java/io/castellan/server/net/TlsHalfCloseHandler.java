package io.castellan.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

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
 *       passed on, but Netty's BoringSSL engine closes its output when it decrypts a close_notify.
 *       If the input ends with a record of an alert's length, this handler therefore holds back its
 *       last byte until the earlier requests have their responses or more input follows. A record
 *       that turns out to be data has only waited for earlier requests.
 * </ul>
 */
final class TlsHalfCloseHandler extends ChannelInboundHandlerAdapter {
  private static final int ALERT = 21;
  private static final int HANDSHAKE = 22;
  private static final int APPLICATION_DATA = 23;

  /** The size of a TLS record header: type (1 byte), version (2 bytes) and length (2 bytes). */
  private static final int HEADER_BYTES = 5;

  /**
   * The lengths of a TLS 1.3 alert: 2 bytes, the content type and the authentication tag, without
   * padding and with the JDK's 16 bytes.
   */
  private static final int ALERT_BYTES = 19;

  private static final int PADDED_ALERT_BYTES = 35;

  private static final int NONE = -1;

  private final @Nullable InboundBackpressureHandler backpressure;
  private int heldByte = NONE;
  private int holds;
  private boolean started;
  private boolean sawApplicationData;
  private boolean ended;
  private int headerBytes;
  private int lastTwoHeaderBytes;
  private int bodyBytesLeft;

  /**
   * Creates the handler for one connection.
   *
   * @param backpressure null if the port sends no responses after the end of input
   */
  TlsHalfCloseHandler(@Nullable InboundBackpressureHandler backpressure) {
    this.backpressure = backpressure;
  }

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
    releaseHeldByte(ctx);
    int alert = findAlert(input);
    if (alert >= 0) {
      ctx.fireChannelRead(input.writerIndex(alert));
      endInput(ctx);
    } else if (input.isReadable() && endsLikeAlert()) {
      holdLastByte(ctx, input);
    } else {
      ctx.fireChannelRead(input);
    }
  }

  private boolean endsLikeAlert() {
    return sawApplicationData
        && incompleteRecordBytes() == 0
        && (lastTwoHeaderBytes == ALERT_BYTES || lastTwoHeaderBytes == PADDED_ALERT_BYTES);
  }

  private void holdLastByte(ChannelHandlerContext ctx, ByteBuf input) {
    int last = input.writerIndex() - 1;
    int lastByte = input.getUnsignedByte(last);
    // The preceding bytes may complete the handshake, so pass them on first.
    ctx.fireChannelRead(input.writerIndex(last));
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    if (backpressure == null
        || tls == null
        || !(tls.engine() instanceof ReferenceCountedOpenSslEngine engine)
        || !tls.handshakeFuture().isSuccess()
        || engine.isInboundDone()
        || !engine.getSession().getProtocol().equals("TLSv1.3")) {
      ctx.fireChannelRead(ctx.alloc().buffer(1).writeByte(lastByte));
      return;
    }
    heldByte = lastByte;
    int hold = ++holds;
    ctx.fireUserEventTriggered(ConnectionHalfCloseEvent.SUSPECTED);
    backpressure.runAfterResponses(() -> {
      if (hold == holds && heldByte != NONE && ctx.channel().isActive()) {
        releaseHeldByte(ctx);
        ctx.fireChannelReadComplete();
        if (ended) {
          endInput(ctx);
        }
      }
    });
  }

  private void releaseHeldByte(ChannelHandlerContext ctx) {
    if (heldByte != NONE) {
      ByteBuf last = ctx.alloc().buffer(1).writeByte(heldByte);
      heldByte = NONE;
      ctx.fireUserEventTriggered(ConnectionHalfCloseEvent.RESUMED);
      ctx.fireChannelRead(last);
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
    if (heldByte != NONE && backpressure != null) {
      // The input ends when that byte has been passed on. The peer may be gone before then.
      backpressure.closeIfStalled();
      return;
    }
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
