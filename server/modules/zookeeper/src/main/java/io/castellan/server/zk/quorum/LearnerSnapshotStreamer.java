package io.castellan.server.zk.quorum;

import io.castellan.server.zk.store.SnapshotEncoder;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.stream.ChunkedInput;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Streams a snapshot to a learner, one chunk whenever the socket is writable. The format is that of
 * a snapshot file without its header and checksums, followed by a signature. Owned by the
 * connection's event loop, which can safely read the data tree because the tree is immutable.
 */
final class LearnerSnapshotStreamer implements ChunkedInput<ByteBuf> {
  private static final int CHUNK_BYTES = 1 << 16;

  private final SnapshotEncoder encoder;
  private final Iterator<Map.Entry<String, Znode>> nodes;
  private boolean started;
  private volatile boolean ended;
  private long sentBytes;

  LearnerSnapshotStreamer(ZkSnapshotContents image) {
    this.encoder = new SnapshotEncoder(image);
    this.nodes = image.tree().walk();
  }

  @Override
  public boolean isEndOfInput() {
    return ended;
  }

  @Override
  public void close() {
    ended = true;
  }

  /**
   * Delegates to the {@code readChunk} overload that takes an allocator. Netty has deprecated this
   * method but still requires it.
   */
  @Override
  @Deprecated
  // Only Netty calls this deprecated method, so there are no callers to migrate.
  @SuppressWarnings("InlineMeSuggester")
  public @Nullable ByteBuf readChunk(ChannelHandlerContext context) {
    return readChunk(context.alloc());
  }

  @Override
  public @Nullable ByteBuf readChunk(ByteBufAllocator allocator) {
    if (ended) {
      return null;
    }
    ByteBuf chunk = allocator.buffer(CHUNK_BYTES);
    JuteWriter writer = new JuteWriter(chunk);
    if (!started) {
      started = true;
      encoder.writeHead(writer, () -> {});
    }
    while (nodes.hasNext() && chunk.readableBytes() < CHUNK_BYTES) {
      Map.Entry<String, Znode> next = nodes.next();
      Znode node = next.getValue();
      encoder.writeNode(writer, next.getKey(), node.data(), node.acl(), node.statPersisted());
    }
    if (!nodes.hasNext()) {
      writer.writeString("/");
      writer.writeString("BenWasHere");
      ended = true;
    }
    sentBytes += chunk.readableBytes();
    return chunk;
  }

  /** Returns -1 for an unknown length, because the snapshot is serialized while it is sent. */
  @Override
  public long length() {
    return -1;
  }

  @Override
  public long progress() {
    return sentBytes;
  }
}
