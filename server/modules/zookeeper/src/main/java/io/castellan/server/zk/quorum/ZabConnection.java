package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.heap.HeapTooSmallException;
import io.castellan.server.zk.pipeline.LearnerConnectionStats;
import io.castellan.server.zk.store.DiffSyncTxnLogReader;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.zab.ZabMessage;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.quorum.PacketType;
import io.castellan.zk.protocol.quorum.QuorumPacket;
import io.castellan.zk.protocol.quorum.QuorumPacketBoundary;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelProgressiveFuture;
import io.netty.channel.ChannelProgressiveFutureListener;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Zab connection between a learner and a leader. Incoming data is read on the connection's event
 * loop. Outgoing data is buffered on the ensemble lane and flushed once that lane has run its
 * queued tasks.
 */
final class ZabConnection extends ByteToMessageDecoder {
  private static final Logger log = LoggerFactory.getLogger(ZabConnection.class);

  /**
   * The packet size limit until the learner has sent FOLLOWERINFO or OBSERVERINFO. Those packets
   * are under 50 bytes.
   */
  private static final int MAX_FIRST_PACKET_BYTES = 1024;

  /**
   * The size limit for a learner's packets before UPTODATE. It is small, because the learner does
   * not forward client requests until then.
   */
  private static final int MAX_SYNCING_PACKET_BYTES = 64 * 1024;

  private static final int LEARNER_INFO_TIMEOUT_MS = 10_000;

  /** Packets up to this size are coalesced, because a copy is cheaper than a separate write. */
  private static final int MAX_COALESCED_PACKET_BYTES = 4096;

  private static final int COALESCE_BUFFER_BYTES = 64 * 1024;

  /**
   * The maximum bytes of proposals queued for a learner while it is still syncing, which may take
   * hours. It is one eighth of the JVM's direct memory limit.
   */
  static final long MAX_QUEUED_BYTES = PlatformDependent.maxDirectMemory() / 8;

  /**
   * A learner stops reading after this many bytes until it has logged them, so that proposals do
   * not fill the heap while its disk is slower than the quorum's.
   */
  private static final long MAX_UNLOGGED_BYTES = Runtime.getRuntime().maxMemory() / 64;

  /** Marks the end of a learner's sync data in the outgoing queue. */
  private static final Object END_OF_SYNC = new Object();

  private final long id;
  private final Channel channel;
  private final Kind kind;
  private final DataTreeOptions treeOptions;
  private final int maxBytes;
  private final Listener listener;
  private boolean identified;
  private boolean rejected;
  private @Nullable SnapSyncStreamDecoder snapshotDecoder;
  private boolean syncDataWritten;
  private long queuedBytes;
  private long unloggedBytes;

  /**
   * Whether the learner has finished syncing and may therefore send large packets, such as
   * forwarded client requests. Set by the ensemble lane.
   */
  private volatile boolean upToDate;

  /**
   * Whether a transfer has made progress: part of a large message was received, or data for syncing
   * a learner was written to the socket. The ensemble lane resets this flag.
   */
  private volatile boolean progressed;

  private final ChannelProgressiveFutureListener onWritten =
      new ChannelProgressiveFutureListener() {
        @Override
        public void operationProgressed(ChannelProgressiveFuture part, long bytes, long total) {
          progressed = true;
        }

        @Override
        public void operationComplete(ChannelProgressiveFuture part) {
          if (part.isSuccess()) {
            progressed = true;
          }
        }
      };

  private List<ZabMessage> receivedBatch = new ArrayList<>();

  /**
   * The outgoing data that waits for the next flush: packet buffers, and streams such as a
   * snapshot. Owned by the ensemble lane.
   */
  private List<Object> outgoing = new ArrayList<>();

  /**
   * The last buffer in the outgoing queue, to which small packets are appended; null if no buffer
   * can take more.
   */
  private @Nullable ByteBuf coalesceBuffer;

  /** The connection statistics, from this field down, are accessed only on the ensemble lane. */
  private long establishedMs;

  private String name = "unidentified learner";

  private long received;
  private long sent;
  private long requests;
  private long lastZxid;

  /**
   * The kind of a Zab connection: outgoing to a leader, or incoming on the quorum port or the
   * observer master port.
   */
  enum Kind {
    /** A connection that this server, as a learner, opened to its leader. */
    TO_LEADER,
    /** A connection from a learner, accepted on the quorum port. */
    FROM_LEARNER,
    /** A connection from an observer, accepted on the observer master port. */
    FROM_OBSERVER
  }

  /**
   * A listener for the messages and the closing of a Zab connection. It is called on the
   * connection's event loop.
   */
  interface Listener {
    /** Called with the Zab messages that were decoded from one socket read. */
    void onMessages(ZabConnection connection, List<ZabMessage> messages);

    /** Called when the Zab connection has closed. */
    void onClosed(ZabConnection connection);

    /** Runs the task, on any thread, once the transactions received so far are on disk. */
    void afterLogged(Runnable task);

    /** Stops the server, which cannot hold the leader's data. */
    void onHeapTooSmall(HeapTooSmallException cause);
  }

  /**
   * Creates the connection handler.
   *
   * @param id a unique connection ID
   * @param maxBytes the packet size limit
   */
  ZabConnection(
      long id,
      Channel channel,
      Kind kind,
      DataTreeOptions treeOptions,
      int maxBytes,
      Listener listener) {
    this.id = id;
    this.channel = channel;
    this.kind = kind;
    this.treeOptions = treeOptions;
    this.maxBytes = maxBytes;
    this.listener = listener;
    this.identified = kind == Kind.TO_LEADER;
    this.upToDate = identified;
  }

  long id() {
    return id;
  }

  boolean isForObservers() {
    return kind == Kind.FROM_OBSERVER;
  }

  private boolean isToLeader() {
    return kind == Kind.TO_LEADER;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!isToLeader()) {
      context
          .executor()
          .schedule(this::closeIfUnidentified, LEARNER_INFO_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void closeIfUnidentified() {
    if (!identified && channel.isActive()) {
      reject("no FOLLOWERINFO or OBSERVERINFO within " + LEARNER_INFO_TIMEOUT_MS + " ms");
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (rejected) {
      // The connection has been rejected and the reason logged, so discard further input silently.
      in.skipBytes(in.readableBytes());
      return;
    }
    SnapSyncStreamDecoder decoder = snapshotDecoder;
    if (decoder != null) {
      progressed = true;
      ZkSnapshotContents image = decoder.decode(in);
      if (image != null) {
        snapshotDecoder = null;
        receivedBatch.add(new ZabMessage.Snap(image));
      }
      return;
    }
    int bytes = QuorumPacketBoundary.find(in, maxPacketBytes());
    if (bytes == QuorumPacketBoundary.INCOMPLETE) {
      progressed = true;
      return;
    }
    unloggedBytes += isToLeader() ? bytes : 0;
    QuorumPacket packet = QuorumPacket.read(new JuteReader(in.readSlice(bytes), maxBytes));
    if (isToLeader() && packet.packetType() == PacketType.SNAP) {
      snapshotDecoder = new SnapSyncStreamDecoder(packet.zxid(), treeOptions, maxBytes);
      return;
    }
    ZabMessage message =
        isToLeader()
            ? ZabMessageDecoder.fromLeader(packet, maxBytes)
            : ZabMessageDecoder.fromLearner(packet, maxBytes);
    if (message instanceof ZabMessage.LearnerInfo) {
      identified = true;
    } else if (!identified) {
      throw JuteException.of(
          "packet type", packet.type(), "11 or 16, FOLLOWERINFO or OBSERVERINFO");
    }
    if (message != null) {
      receivedBatch.add(message);
    }
  }

  private int maxPacketBytes() {
    if (upToDate) {
      return maxBytes;
    }
    return identified ? MAX_SYNCING_PACKET_BYTES : MAX_FIRST_PACKET_BYTES;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    if (unloggedBytes < MAX_UNLOGGED_BYTES) {
      super.channelReadComplete(context);
      deliverBatch();
      return;
    }
    // The superclass is skipped, because it would ask for another read.
    unloggedBytes = 0;
    channel.config().setAutoRead(false);
    deliverBatch();
    listener.afterLogged(() -> channel.config().setAutoRead(true));
  }

  private void deliverBatch() {
    if (!receivedBatch.isEmpty()) {
      List<ZabMessage> messages = receivedBatch;
      receivedBatch = new ArrayList<>();
      listener.onMessages(this, messages);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    deliverBatch();
    listener.onClosed(this);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException && cause.getCause() instanceof JuteException malformed) {
      reject(String.valueOf(malformed.getMessage()));
    } else if (cause.getCause() instanceof HeapTooSmallException tooSmall) {
      rejected = true;
      listener.onHeapTooSmall(tooSmall);
    } else if (cause instanceof IOException) {
      log.debug("Lost a quorum connection peer={} reason={}", peer(), cause.toString());
    } else {
      log.error("Closing a quorum connection after an unexpected error peer={}", peer(), cause);
    }
    context.close();
  }

  private void reject(String reason) {
    if (rejected) {
      return;
    }
    rejected = true;
    log.warn("Closing a quorum connection: {} peer={}", reason, peer());
    channel.close();
  }

  /** Returns the remote host without the port. */
  String host() {
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? address.getHostString()
        : peer();
  }

  String peer() {
    return String.valueOf(channel.remoteAddress());
  }

  /**
   * Returns the learner's role and ID for log messages, once it has identified itself. Called on
   * the ensemble lane.
   */
  String name() {
    return name;
  }

  /** Updates the statistics for a received message. Called on the ensemble lane. */
  void onReceived(ZabMessage message) {
    received++;
    if (message instanceof ZabMessage.LearnerInfo learnerInfo) {
      name = (learnerInfo.observer() ? "observer " : "follower ") + learnerInfo.serverId();
      establishedMs = System.currentTimeMillis();
    } else if (message instanceof ZabMessage.Request || message instanceof ZabMessage.SyncRequest) {
      requests++;
    } else if (message instanceof ZabMessage.Ack ack) {
      lastZxid = ack.zxid();
    } else if (message instanceof ZabMessage.PingResponse pingResponse) {
      lastZxid = pingResponse.zxid();
    }
  }

  /**
   * Returns the packet statistics of this learner connection. The send queue sizes are approximate.
   * Called on the ensemble lane.
   */
  LearnerConnectionStats stats() {
    ChannelOutboundBuffer outboundBuffer = channel.unsafe().outboundBuffer();
    return new LearnerConnectionStats(
        establishedMs,
        outboundBuffer == null ? 0 : outboundBuffer.size(),
        outboundBuffer == null ? 0 : outboundBuffer.totalPendingWriteBytes(),
        received,
        sent,
        requests,
        lastZxid);
  }

  /**
   * Resets this connection's packet and request counts to 0 and its last zxid to -1, as Apache
   * ZooKeeper does. Called on the ensemble lane.
   */
  void resetStats() {
    received = 0;
    sent = 0;
    requests = 0;
    lastZxid = -1;
  }

  /**
   * Queues a packet for the next {@link #flush}. The caller keeps ownership of the buffer. Called
   * on the ensemble lane.
   */
  void send(ByteBuf packet) {
    sent++;
    int bytes = packet.readableBytes();
    if (bytes > MAX_COALESCED_PACKET_BYTES) {
      add(packet.retainedDuplicate());
      return;
    }
    ByteBuf buffer = coalesceBuffer;
    if (buffer == null || buffer.maxWritableBytes() < bytes) {
      buffer =
          PooledByteBufAllocator.DEFAULT.buffer(MAX_COALESCED_PACKET_BYTES, COALESCE_BUFFER_BYTES);
      add(buffer);
      coalesceBuffer = buffer;
    }
    buffer.writeBytes(packet, packet.readerIndex(), bytes);
  }

  private void add(Object part) {
    coalesceBuffer = null;
    outgoing.add(part);
  }

  /**
   * Queues a snapshot for streaming to the learner. Packets that are queued afterwards are sent
   * after the snapshot. Called on the ensemble lane.
   *
   * @return whether the snapshot is still being sent
   */
  BooleanSupplier send(ZkSnapshotContents image) {
    LearnerSnapshotStreamer streamer = new LearnerSnapshotStreamer(image);
    add(streamer);
    return () -> channel.isActive() && !streamer.isEndOfInput();
  }

  /**
   * Queues a range of the transaction log for streaming to the learner. Packets that are queued
   * afterwards are sent after that range. Called on the ensemble lane.
   */
  void sendLogged(Lane reader, DiffSyncTxnLogReader syncSource, long afterZxid, long untilZxid) {
    add(new DiffSyncTxnSender(reader, syncSource, channel, afterZxid, untilZxid));
  }

  /**
   * Adds an internal end-of-sync marker to the outgoing queue, after the last packet of the
   * learner's sync. Called on the ensemble lane once NEWLEADER has been sent.
   */
  void onNewLeaderSent() {
    add(END_OF_SYNC);
  }

  /**
   * Hands the queued outgoing packets to the event loop, which writes them to the socket. Called on
   * the ensemble lane.
   */
  void flush() {
    if (outgoing.isEmpty()) {
      return;
    }
    List<Object> parts = outgoing;
    outgoing = new ArrayList<>();
    coalesceBuffer = null;
    try {
      channel
          .eventLoop()
          .execute(() -> {
            for (Object part : parts) {
              write(part);
            }
            channel.flush();
          });
    } catch (RejectedExecutionException eventLoopEnded) {
      parts.forEach(ReferenceCountUtil::release);
    }
  }

  private void write(Object part) {
    if (part == END_OF_SYNC) {
      syncDataWritten = true;
    } else if (upToDate) {
      channel.write(part);
    } else if (syncDataWritten) {
      writeAfterNewLeader((ByteBuf) part);
    } else {
      channel.write(part, channel.newProgressivePromise().addListener(onWritten));
    }
  }

  /**
   * Writes the packets that follow NEWLEADER to a learner. Closes the connection if too many bytes
   * queue up while the learner is still syncing. These writes do not count as sync progress,
   * because small writes such as pings succeed even if the learner has hung.
   */
  private void writeAfterNewLeader(ByteBuf packets) {
    int bytes = packets.readableBytes();
    queuedBytes += bytes;
    channel.write(packets).addListener(written -> queuedBytes -= bytes);
    if (queuedBytes > MAX_QUEUED_BYTES) {
      reject(
          "%d bytes of proposals are queued behind the learner's sync, above the limit of %d; the learner cannot keep up with the write rate"
              .formatted(queuedBytes, MAX_QUEUED_BYTES));
    }
  }

  /**
   * Raises the size limit for the learner's packets, so that it can forward client requests. Called
   * on the ensemble lane just before UPTODATE is sent.
   */
  void onUpToDate() {
    upToDate = true;
  }

  /**
   * Returns whether a large transfer made progress in either direction since the last call. Called
   * on the ensemble lane.
   */
  boolean takeProgress() {
    boolean madeProgress = progressed;
    if (madeProgress) {
      progressed = false;
    }
    return madeProgress;
  }

  /** Flushes and closes the connection. Called on the ensemble lane. */
  void close() {
    flush();
    try {
      channel.eventLoop().execute(channel::close);
    } catch (RejectedExecutionException eventLoopEnded) {
      log.debug("Quorum connection was already closed by event loop shutdown peer={}", peer());
    }
  }
}
