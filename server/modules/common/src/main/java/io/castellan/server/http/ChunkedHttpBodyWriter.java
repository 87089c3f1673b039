package io.castellan.server.http;

import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.Iterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes an HTTP response body that is generated in chunks. A chunk is generated, off the event
 * loop, once the previous one has been written. A slow client thus holds one chunk and no thread.
 */
final class ChunkedHttpBodyWriter {
  private static final Logger log = LoggerFactory.getLogger(ChunkedHttpBodyWriter.class);

  private final Channel channel;
  private final Iterator<byte[]> chunks;
  private final ChannelPromise finished;

  private ChunkedHttpBodyWriter(Channel channel, Iterator<byte[]> chunks) {
    this.channel = channel;
    this.chunks = chunks;
    this.finished = channel.newPromise();
  }

  /** Starts writing. If the returned future fails, the body is incomplete. */
  static ChannelFuture write(Channel channel, Iterator<byte[]> chunks) {
    ChunkedHttpBodyWriter writer = new ChunkedHttpBodyWriter(channel, chunks);
    BlockingTaskThreadPools.cpu().execute(writer::writeNextChunk);
    return writer.finished;
  }

  private void writeNextChunk() {
    try {
      if (chunks.hasNext()) {
        channel.writeAndFlush(
            new DefaultHttpContent(Unpooled.wrappedBuffer(chunks.next())), newChunkPromise());
      } else {
        channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT, finished);
      }
    } catch (RuntimeException e) {
      log.error("Failed to generate an HTTP response body client={}", channel.remoteAddress(), e);
      finished.tryFailure(e);
    }
  }

  private ChannelPromise newChunkPromise() {
    return channel
        .newPromise()
        .addListener(written -> {
          if (written.isSuccess()) {
            BlockingTaskThreadPools.cpu().execute(this::writeNextChunk);
          } else {
            finished.tryFailure(written.cause());
          }
        });
  }
}
