package io.castellan.kafka.protocol.net;

import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.kafka.protocol.schema.RecordsStream;
import io.castellan.kafka.protocol.schema.Streamable;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.MessageToMessageEncoder;
import java.util.List;

/**
 * Hands the parts of an {@link OutboundFrame} to the channel in their order: buffers, and file
 * regions untouched, so that the transport sends those from the file. Streams are sent by a {@link
 * RecordsStreamWriter}, which it puts in front of itself when the first one comes.
 */
public final class KafkaFrameEncoder extends MessageToMessageEncoder<OutboundFrame> {
  private final boolean readsFiles;
  private boolean streams;

  /** An encoder for one connection. */
  public KafkaFrameEncoder() {
    this(false);
  }

  /**
   * An encoder for one connection.
   *
   * @param readsFiles whether records are to be read from their files, for a handler before this
   *     one that must see them
   */
  public KafkaFrameEncoder(boolean readsFiles) {
    super(OutboundFrame.class);
    this.readsFiles = readsFiles;
  }

  /** Most answers are one buffer, which needs no list of parts. */
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise)
      throws Exception {
    ByteBuf whole = message instanceof OutboundFrame frame ? frame.whole() : null;
    if (whole != null) {
      ctx.write(whole, promise);
    } else {
      super.write(ctx, message, promise);
    }
  }

  @Override
  protected void encode(ChannelHandlerContext ctx, OutboundFrame frame, List<Object> out) {
    frame.transferTo(out);
    if (readsFiles) {
      out.replaceAll(part -> part instanceof Streamable records ? records.stream() : part);
    }
    if (!streams && hasStream(out)) {
      // Only connections of old consumers, of backfills and with TLS ever need it.
      streams = true;
      ctx.pipeline().addBefore(ctx.name(), null, new RecordsStreamWriter());
    }
  }

  private static boolean hasStream(List<Object> parts) {
    for (int i = 0; i < parts.size(); i++) {
      if (parts.get(i) instanceof RecordsStream) {
        return true;
      }
    }
    return false;
  }
}
