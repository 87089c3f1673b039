package io.castellan.server.amqp.listener;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.util.ArrayDeque;
import java.util.Deque;

/** Translates between a WebSocket's frames and its protocol's bytes. Owned by the event loop. */
final class WebFrames extends ChannelDuplexHandler {
  /** As much as one read of a socket. A frame can hold far more packets than fit in the heap. */
  private static final int SLICE_BYTES = 64 * 1024;

  private final ClientSocket client;
  private final boolean sendsText;

  /** The payloads that wait for room, and the memory that they hold. */
  private final Deque<ByteBuf> waiting = new ArrayDeque<>(0);

  private long waitingBytes;
  private boolean inputEnded;
  private int closeCode = WebSocketCloseStatus.NORMAL_CLOSURE.code();
  private boolean closing;

  WebFrames(ClientSocket client, boolean sendsText) {
    this.client = client;
    this.sendsText = sendsText;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    WebSocketFrame frame = (WebSocketFrame) message;
    if (closing || inputEnded || frame instanceof PongWebSocketFrame) {
      frame.release();
    } else if (frame instanceof CloseWebSocketFrame close) {
      closeCode = Math.max(closeCode, close.statusCode()); // It is -1 if the frame has none.
      frame.release();
      endInput();
    } else if (frame instanceof PingWebSocketFrame) {
      // Only an open connection has back pressure, without which unread pongs would pile up.
      if (client.isOpen() || client.output.isWritable()) {
        context.write(new PongWebSocketFrame(frame.content().retain()), context.voidPromise());
      }
      frame.release();
    } else if (frame instanceof TextWebSocketFrame && client.kind() == ClientKind.WEB_MQTT) {
      frame.release();
      fail(WebSocketCloseStatus.INVALID_MESSAGE_TYPE, "MQTT needs binary frames"); // MQTT-6.0.0-1
    } else if (!frame.content().isReadable()) {
      frame.release(); // It must not wait, because only waiting bytes are resumed.
    } else if (waiting.isEmpty() && frame.content().readableBytes() <= SLICE_BYTES) {
      context.fireChannelRead(frame.content());
    } else {
      waiting.add(frame.content().slice());
      waitingBytes += frame.content().readableBytes();
      passSlices(context);
    }
  }

  private void passSlices(ChannelHandlerContext context) {
    while (!waiting.isEmpty() && client.input.hasRoom()) {
      ByteBuf payload = waiting.element();
      ByteBuf slice = payload.readRetainedSlice(Math.min(SLICE_BYTES, payload.readableBytes()));
      if (!payload.isReadable()) {
        waitingBytes -= payload.capacity();
        waiting.remove().release();
      }
      context.fireChannelRead(slice);
    }
    if (client.socket.isOpen()) {
      // Otherwise the end of the stream would close the socket, and remove the protocol's handlers.
      client.socket.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, !waiting.isEmpty());
      client.input.setWaitingFrames(waitingBytes, () -> passSlices(context));
      if (inputEnded) {
        endInput();
      }
    }
  }

  /** Closes the socket once the protocol has all that the client has sent. */
  private void endInput() {
    inputEnded = true;
    if (waiting.isEmpty() && !closing) {
      client.socket.close();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      endInput();
    } else {
      context.fireUserEventTriggered(event);
    }
  }

  /**
   * Frames still wait only after a reset or an error, which also discard a socket's unread bytes.
   */
  @Override
  public void channelInactive(ChannelHandlerContext context) {
    waiting.forEach(ByteBuf::release);
    waiting.clear();
    client.input.setWaitingFrames(0, () -> {});
    context.fireChannelInactive();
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
