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
 * Writes the parts of an {@link OutboundFrame} to the channel in order. File regions are passed
 * through so that the transport can send them with zero copy. Streams are sent by a {@link
 * ChunkedRecordsResponseWriter}, which this encoder adds to the pipeline when it sees the first
 * stream.
 */
public final class KafkaFrameEncoder extends MessageToMessageEncoder<OutboundFrame> {
  private final boolean readsFiles;
  private boolean streamWriterAdded;

  /** Creates an encoder for one connection that sends file regions with zero copy. */
  public KafkaFrameEncoder() {
    this(false);
  }

  /**
   * Creates an encoder for one connection.
   *
   * @param readsFiles whether to read file-backed records into memory, for an outbound handler such
   *     as TLS that needs the bytes
   */
  public KafkaFrameEncoder(boolean readsFiles) {
    super(OutboundFrame.class);
    this.readsFiles = readsFiles;
  }

  /**
   * Writes a frame that consists of one buffer, as most responses do, directly to the channel
   * without building a list of its parts.
   */
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise)
      throws Exception {
    ByteBuf singleBuffer = message instanceof OutboundFrame frame ? frame.whole() : null;
    if (singleBuffer != null) {
      ctx.write(singleBuffer, promise);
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
    if (!streamWriterAdded && hasStream(out)) {
      // Install the handler that sends records in chunks lazily, when the first response needs it.
      // Only old consumers, consumers that are catching up on a backlog, and TLS connections get
      // chunked responses.
      streamWriterAdded = true;
      ctx.pipeline().addBefore(ctx.name(), null, new ChunkedRecordsResponseWriter());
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
