package io.castellan.zk.protocol.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a ZooKeeper client connection into frames. Owned by the connection's event
 * loop.
 *
 * <p>Each frame is passed on without its length prefix, as a retained {@link ByteBuf} slice that
 * the next handler must release. On a server, the first four bytes may be a four-letter word
 * instead of a length. The decoder then passes on a {@link FourLetterWord} or {@link SetTraceMask}
 * and ignores all later input, because the connection is closed after the response.
 *
 * <p>If a length is invalid, the decoder throws a {@link CorruptedFrameException} that names the
 * peer, and discards all later input. Memory is allocated only as bytes arrive, so a peer cannot
 * cause a large allocation just by declaring a large length.
 */
public final class ZkFrameDecoder extends ByteToMessageDecoder {
  private static final int NO_LENGTH = -1;

  private enum State {
    FIRST_FRAME,
    FRAMES,
    TRACE_MASK,
    DISCARDING
  }

  private final int maxFrameBytes;
  private State state;
  private int frameBytes = NO_LENGTH;

  private ZkFrameDecoder(int maxFrameBytes, State initialState) {
    this.maxFrameBytes = maxFrameBytes;
    this.state = initialState;
  }

  /**
   * Returns a decoder for the server side of a connection, which accepts a four-letter word in
   * place of the first frame.
   *
   * @param maxFrameBytes the maximum frame size ({@code jute.maxbuffer})
   */
  public static ZkFrameDecoder forServer(int maxFrameBytes) {
    return new ZkFrameDecoder(maxFrameBytes, State.FIRST_FRAME);
  }

  /**
   * Returns a decoder for the client side of a connection.
   *
   * @param maxFrameBytes the maximum frame size ({@code jute.maxbuffer})
   */
  public static ZkFrameDecoder forClient(int maxFrameBytes) {
    return new ZkFrameDecoder(maxFrameBytes, State.FRAMES);
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (state == State.DISCARDING) {
      in.skipBytes(in.readableBytes());
      return;
    }
    if (state == State.TRACE_MASK) {
      if (in.readableBytes() >= Long.BYTES) {
        state = State.DISCARDING;
        out.add(new SetTraceMask(in.readLong()));
      }
      return;
    }
    if (frameBytes == NO_LENGTH) {
      if (in.readableBytes() < Integer.BYTES) {
        return;
      }
      int lengthOrCommand = in.readInt();
      @Nullable FourLetterWord word =
          state == State.FIRST_FRAME ? FourLetterWord.fromCode(lengthOrCommand) : null;
      if (word == FourLetterWord.STMK) {
        state = State.TRACE_MASK;
        return;
      }
      if (word != null) {
        state = State.DISCARDING;
        out.add(word);
        return;
      }
      if (lengthOrCommand < 0 || lengthOrCommand > maxFrameBytes) {
        state = State.DISCARDING;
        throw new CorruptedFrameException(
            "Len error: "
                + lengthOrCommand
                + " (expected: 0.."
                + maxFrameBytes
                + ") from "
                + ctx.channel().remoteAddress());
      }
      state = State.FRAMES;
      frameBytes = lengthOrCommand;
    }
    if (in.readableBytes() >= frameBytes) {
      out.add(in.readRetainedSlice(frameBytes));
      frameBytes = NO_LENGTH;
    }
  }
}
