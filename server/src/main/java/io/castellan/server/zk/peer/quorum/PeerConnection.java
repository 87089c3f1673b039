package io.castellan.server.zk.peer.quorum;

import io.castellan.server.lane.Lane;
import io.castellan.server.zk.ensemble.PeerMessage;
import io.castellan.server.zk.peer.LearnerTraffic;
import io.castellan.server.zk.store.LoggedHistory;
import io.castellan.server.zk.tree.SnapshotImage;
import io.castellan.server.zk.tree.TreeRules;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Zab connection between a learner and a leader. Its event loop owns reading. Outgoing data
 * accumulates on the ensemble lane, which flushes it after draining its queue.
 */
final class PeerConnection extends ByteToMessageDecoder {
  private static final Logger log = LoggerFactory.getLogger(PeerConnection.class);

  /** The packet size limit before FOLLOWERINFO or OBSERVERINFO, which is under 50 bytes. */
  private static final int STRANGER_BYTES = 1024;

  /** The packet size limit before UPTODATE, while the learner cannot forward client requests. */
  private static final int LEARNER_BYTES = 64 * 1024;

  private static final int INTRODUCTION_LIMIT_MS = 10_000;

  /** Packets up to this size are coalesced, because a copy is cheaper than a separate write. */
  private static final int SHORT_BYTES = 4096;

  private static final int TOGETHER_BYTES = 64 * 1024;

  /**
   * The limit on data queued for a learner whose sync, which may take hours, is in progress: one
   * eighth of the direct memory.
   */
  static final long MOST_WAITING_BYTES = PlatformDependent.maxDirectMemory() / 8;

  /** Marks the end of a learner's sync data in the outgoing queue. */
  private static final Object HISTORY_END = new Object();

  private final long id;
  private final Channel channel;
  private final Kind kind;
  private final TreeRules rules;
  private final int maxBytes;
  private final Owner owner;
  private boolean introduced;
  private boolean refused;
  private @Nullable SnapshotIntake intake;
  private boolean historyWritten;
  private long waitingBytes;

  /**
   * Whether full-size packets, such as forwarded client requests, are allowed. Set by the ensemble
   * lane.
   */
  private volatile boolean upToDate;

  /**
   * Whether part of a large message was received or sync data was written. Reset by the ensemble
   * lane.
   */
  private volatile boolean moved;

  private final ChannelProgressiveFutureListener onWritten =
      new ChannelProgressiveFutureListener() {
        @Override
        public void operationProgressed(ChannelProgressiveFuture part, long bytes, long of) {
          moved = true;
        }

        @Override
        public void operationComplete(ChannelProgressiveFuture part) {
          if (part.isSuccess()) {
            moved = true;
          }
        }
      };

  private List<PeerMessage> burst = new ArrayList<>();

  /** Buffers and chunked inputs waiting for the next flush. Owned by the ensemble lane. */
  private List<Object> outgoing = new ArrayList<>();

  /** The last outgoing buffer, while more small packets fit into it. */
  private @Nullable ByteBuf together;

  /** This field and the following statistics are owned by the ensemble lane. */
  private long establishedMs;

  private String name = "unidentified learner";

  private long received;
  private long sent;
  private long requests;
  private long lastZxid;

  /** The direction and port of a connection. */
  enum Kind {
    /** Opened by this learner to its leader. */
    TO_LEADER,
    /** Accepted on the quorum port. */
    FROM_LEARNER,
    /** Accepted on the observer master port. */
    FROM_OBSERVER
  }

  /** Receives the connection's events on its event loop. */
  interface Owner {
    /** Called with the messages decoded from one read. */
    void onMessages(PeerConnection connection, List<PeerMessage> messages);

    /** Called when the connection has closed. */
    void onClosed(PeerConnection connection);
  }

  /**
   * Creates the connection handler.
   *
   * @param id a unique connection ID
   * @param maxBytes the packet size limit
   */
  PeerConnection(long id, Channel channel, Kind kind, TreeRules rules, int maxBytes, Owner owner) {
    this.id = id;
    this.channel = channel;
    this.kind = kind;
    this.rules = rules;
    this.maxBytes = maxBytes;
    this.owner = owner;
    this.introduced = kind == Kind.TO_LEADER;
    this.upToDate = introduced;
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
          .schedule(this::closeStranger, INTRODUCTION_LIMIT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void closeStranger() {
    if (!introduced && channel.isActive()) {
      refuse("no FOLLOWERINFO or OBSERVERINFO within " + INTRODUCTION_LIMIT_MS + " ms");
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (refused) {
      in.skipBytes(in.readableBytes()); // the rejection was already logged
      return;
    }
    SnapshotIntake taking = intake;
    if (taking != null) {
      moved = true;
      SnapshotImage image = taking.take(in);
      if (image != null) {
        intake = null;
        burst.add(new PeerMessage.WholeState(image));
      }
      return;
    }
    int bytes = QuorumPacketBoundary.find(in, longest());
    if (bytes == QuorumPacketBoundary.INCOMPLETE) {
      moved = true;
      return;
    }
    QuorumPacket packet = QuorumPacket.read(new JuteReader(in.readSlice(bytes), maxBytes));
    if (isToLeader() && packet.packetType() == PacketType.SNAP) {
      intake = new SnapshotIntake(packet.zxid(), rules, maxBytes);
      return;
    }
    PeerMessage message =
        isToLeader()
            ? PeerDecoding.fromLeader(packet, maxBytes)
            : PeerDecoding.fromLearner(packet, maxBytes);
    if (message instanceof PeerMessage.Introduction) {
      introduced = true;
    } else if (!introduced) {
      throw JuteException.of(
          "packet type", packet.type(), "11 or 16, FOLLOWERINFO or OBSERVERINFO");
    }
    if (message != null) {
      burst.add(message);
    }
  }

  private int longest() {
    if (upToDate) {
      return maxBytes;
    }
    return introduced ? LEARNER_BYTES : STRANGER_BYTES;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) throws Exception {
    super.channelReadComplete(context);
    handBurst();
  }

  private void handBurst() {
    if (!burst.isEmpty()) {
      List<PeerMessage> messages = burst;
      burst = new ArrayList<>();
      owner.onMessages(this, messages);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    handBurst();
    owner.onClosed(this);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException && cause.getCause() instanceof JuteException bad) {
      refuse(String.valueOf(bad.getMessage()));
    } else if (cause instanceof IOException) {
      log.debug("Lost a quorum connection peer={} reason={}", peer(), cause.toString());
    } else {
      log.error("Closing a quorum connection after an unexpected error peer={}", peer(), cause);
    }
    context.close();
  }

  private void refuse(String why) {
    if (refused) {
      return;
    }
    refused = true;
    log.warn("Closing a quorum connection: {} peer={}", why, peer());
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
  void onTaken(PeerMessage message) {
    received++;
    if (message instanceof PeerMessage.Introduction who) {
      name = (who.observer() ? "observer " : "follower ") + who.serverId();
      establishedMs = System.currentTimeMillis();
    } else if (message instanceof PeerMessage.Request
        || message instanceof PeerMessage.SyncRequest) {
      requests++;
    } else if (message instanceof PeerMessage.Ack ack) {
      lastZxid = ack.zxid();
    } else if (message instanceof PeerMessage.Pong pong) {
      lastZxid = pong.zxid();
    }
  }

  /** Returns the statistics; the queue sizes are approximate. Called on the ensemble lane. */
  LearnerTraffic traffic() {
    ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
    return new LearnerTraffic(
        establishedMs,
        waiting == null ? 0 : waiting.size(),
        waiting == null ? 0 : waiting.totalPendingWriteBytes(),
        received,
        sent,
        requests,
        lastZxid);
  }

  /**
   * Queues a packet for the next {@link #flush}. The caller keeps ownership of the buffer. Called
   * on the ensemble lane.
   */
  void send(ByteBuf packet) {
    sent++;
    int bytes = packet.readableBytes();
    if (bytes > SHORT_BYTES) {
      add(packet.retainedDuplicate());
      return;
    }
    ByteBuf open = together;
    if (open == null || open.maxWritableBytes() < bytes) {
      open = PooledByteBufAllocator.DEFAULT.buffer(SHORT_BYTES, TOGETHER_BYTES);
      add(open);
      together = open;
    }
    open.writeBytes(packet, packet.readerIndex(), bytes);
  }

  private void add(Object part) {
    together = null;
    outgoing.add(part);
  }

  /** Queues a snapshot to be streamed ahead of later packets. Called on the ensemble lane. */
  void send(SnapshotImage image) {
    add(new SnapshotChunks(image));
  }

  /**
   * Queues a range of the transaction log to be streamed ahead of later packets. Called on the
   * ensemble lane.
   */
  void sendLogged(Lane reader, LoggedHistory logs, long afterZxid, long untilZxid) {
    add(new LoggedChunks(reader, logs, channel, afterZxid, untilZxid));
  }

  /** Marks the end of the learner's sync data. Called on the ensemble lane. */
  void onHistoryEnd() {
    add(HISTORY_END);
  }

  /** Passes the queued data to the event loop. Called on the ensemble lane. */
  void flush() {
    if (outgoing.isEmpty()) {
      return;
    }
    List<Object> parts = outgoing;
    outgoing = new ArrayList<>();
    together = null;
    try {
      channel
          .eventLoop()
          .execute(
              () -> {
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
    if (part == HISTORY_END) {
      historyWritten = true;
    } else if (upToDate) {
      channel.write(part);
    } else if (historyWritten) {
      writeBehindHistory((ByteBuf) part);
    } else {
      channel.write(part, channel.newProgressivePromise().addListener(onWritten));
    }
  }

  /**
   * Writes packets that follow NEWLEADER, and limits the proposals that pile up during a long sync.
   * These writes do not count as progress, because pings fit into the socket buffers long after a
   * learner has hung.
   */
  private void writeBehindHistory(ByteBuf packets) {
    int bytes = packets.readableBytes();
    waitingBytes += bytes;
    channel.write(packets).addListener(written -> waitingBytes -= bytes);
    if (waitingBytes > MOST_WAITING_BYTES) {
      refuse(
          "%d bytes of proposals are queued behind the learner's sync, above the limit of %d; the learner cannot keep up with the write rate"
              .formatted(waitingBytes, MOST_WAITING_BYTES));
    }
  }

  /** Lifts the packet size limit just before UPTODATE is sent. Called on the ensemble lane. */
  void onUpToDate() {
    upToDate = true;
  }

  /**
   * Returns whether a large transfer made progress in either direction since the last call. Called
   * on the ensemble lane.
   */
  boolean takeMoved() {
    boolean taken = moved;
    if (taken) {
      moved = false;
    }
    return taken;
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
