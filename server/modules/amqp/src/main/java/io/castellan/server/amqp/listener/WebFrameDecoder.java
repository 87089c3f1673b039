package io.castellan.server.amqp.listener;

import io.castellan.server.amqp.config.PluginPort;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import java.util.List;

/** Netty's decoder, which waits for whole frames, with their memory limited and counted. */
final class WebFrameDecoder extends WebSocket13FrameDecoder {
  private static final WebSocketDecoderConfig CODEC =
      WebSocketDecoderConfig.newBuilder()
          .maxFramePayloadLength(Integer.MAX_VALUE)
          .closeOnProtocolViolation(false)
          .build();

  private final ClientSocket client;
  private final PluginPort.Web config;
  private boolean loggedIn;
  private boolean failed;

  /** The payload's size in the frame that is arriving, or -1 until its header has told. */
  private long size = -1;

  WebFrameDecoder(ClientSocket client, PluginPort.Web config) {
    super(CODEC);
    this.client = client;
    this.config = config;
    setCumulator(this::cumulate);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
    super.channelRead(context, bytes);
    client.input.setPartialFrame(actualReadableBytes(), Math.max(size, 0));
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws Exception {
    if (failed) {
      in.skipBytes(in.readableBytes());
      return;
    }
    try {
      size = size < 0 ? peekSize(in) : size;
      if (size >= 0) {
        super.decode(context, in, out);
        size = out.isEmpty() ? size : -1;
      }
    } catch (CorruptedWebSocketFrameException e) {
      failed = true;
      throw e;
    }
  }

  /** Reads the length in a frame's header (RFC 6455, 5.2), which Netty keeps to itself. */
  private long peekSize(ByteBuf in) {
    int start = in.readerIndex();
    long length = in.isReadable(2) ? in.getByte(start + 1) & 0x7f : -1;
    if (length == 126) {
      length = in.isReadable(4) ? in.getUnsignedShort(start + 2) : -1;
    } else if (length == 127) {
      length = in.isReadable(10) ? in.getLong(start + 2) & Long.MAX_VALUE : -1;
    }
    loggedIn |= client.isOpen();
    int limit = loggedIn ? config.maxFrameBytes() : config.maxLoginFrameBytes();
    if (length > limit) {
      throw new CorruptedWebSocketFrameException(
          WebSocketCloseStatus.MESSAGE_TOO_BIG,
          length + " bytes exceed the limit of " + limit + (loggedIn ? "" : " before a login"));
    }
    return length;
  }

  /**
   * Gathers a frame on the heap, where the budget counts it. The buffer grows with what has
   * arrived, because a header costs a client nothing.
   */
  private ByteBuf cumulate(ByteBufAllocator unused, ByteBuf gathered, ByteBuf in) {
    if (!gathered.isReadable()) {
      gathered.release();
      return in;
    }
    try {
      if (gathered.refCnt() == 1 && gathered.isWritable(in.readableBytes())) {
        return gathered.writeBytes(in);
      }
      int bytes = gathered.readableBytes() + in.readableBytes();
      ByteBuf larger = Unpooled.buffer((int) Math.max(bytes, Math.min(size, 2L * bytes)));
      larger.writeBytes(gathered).writeBytes(in);
      gathered.release();
      return larger;
    } finally {
      in.release();
    }
  }
}
