package io.castellan.zk.protocol.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToMessageEncoder;
import java.util.List;

/**
 * Prepends the length to each frame, in a separate small buffer so that the frame is not copied.
 * Stateless and sharable.
 *
 * <p>Code that serializes a frame itself can avoid this handler and the extra buffer by reserving
 * the length with {@link io.castellan.zk.protocol.jute.JuteWriter#beginLength}.
 */
@Sharable
public final class ZkFrameEncoder extends MessageToMessageEncoder<ByteBuf> {
  public ZkFrameEncoder() {
    super(ByteBuf.class);
  }

  @Override
  protected void encode(ChannelHandlerContext ctx, ByteBuf frame, List<Object> out) {
    out.add(ctx.alloc().buffer(Integer.BYTES, Integer.BYTES).writeInt(frame.readableBytes()));
    out.add(frame.retain());
  }
}
