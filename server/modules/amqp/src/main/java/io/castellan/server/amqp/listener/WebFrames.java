package io.castellan.server.amqp.listener;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;

/** Translates between a WebSocket's frames and its protocol's bytes. Owned by the event loop. */
final class WebFrames extends ChannelDuplexHandler {
  private final ClientSocket client;
  private final boolean sendsText;
  private int closeCode = WebSocketCloseStatus.NORMAL_CLOSURE.code();
  private boolean closing;

  WebFrames(ClientSocket client, boolean sendsText) {
    this.client = client;
    this.sendsText = sendsText;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    WebSocketFrame frame = (WebSocketFrame) message;
    if (closing || frame instanceof PongWebSocketFrame) {
      frame.release();
    } else if (frame instanceof CloseWebSocketFrame close) {
      closeCode = Math.max(closeCode, close.statusCode()); // It is -1 if the frame has none.
      frame.release();
      client.socket.close();
    } else if (frame instanceof PingWebSocketFrame) {
      // Only an open connection has back pressure, without which unread pongs would pile up.
      if (client.isOpen() || client.output.isWritable()) {
        context.write(new PongWebSocketFrame(frame.content().retain()), context.voidPromise());
      }
      frame.release();
    } else if (frame instanceof TextWebSocketFrame && client.kind() == ClientKind.WEB_MQTT) {
      frame.release();
      fail(WebSocketCloseStatus.INVALID_MESSAGE_TYPE, "MQTT needs binary frames"); // MQTT-6.0.0-1
    } else {
      context.fireChannelRead(frame.content());
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof CorruptedWebSocketFrameException invalid)) {
      closeCode = WebSocketCloseStatus.INTERNAL_SERVER_ERROR.code();
      context.fireExceptionCaught(cause);
    } else if (!closing) {
      fail(invalid.closeStatus(), String.valueOf(invalid.getMessage()));
    }
  }

  private void fail(WebSocketCloseStatus status, String reason) {
    closeCode = status.code();
    client.drop("a WebSocket frame is invalid (" + reason + ")");
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    ByteBuf bytes = (ByteBuf) message;
    if (closing || !bytes.isReadable()) {
      bytes.release();
      promise.trySuccess();
    } else if (sendsText && ByteBufUtil.isText(bytes, UTF_8)) {
      context.write(new TextWebSocketFrame(bytes), promise);
    } else {
      // A browser closes a connection that sends invalid UTF-8 as text.
      context.write(new BinaryWebSocketFrame(bytes), promise);
    }
  }

  /** Sends a close frame first, but does not wait for a client that is not reading. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    boolean sendsFrame = !closing && client.socket.isActive() && client.output.isWritable();
    closing = true;
    if (sendsFrame) {
      // This queues a task that flushes. The caller may be in a flush, where another does nothing.
      context.write(new CloseWebSocketFrame(closeCode, ""), context.voidPromise());
      context.executor().execute(() -> context.close(promise));
    } else {
      context.close(promise);
    }
  }
}
