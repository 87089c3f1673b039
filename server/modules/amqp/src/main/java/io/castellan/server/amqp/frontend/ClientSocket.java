package io.castellan.server.amqp.frontend;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.ExclusiveQueues;
import io.castellan.server.amqp.relay.Sender.Verdict;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A client's connection in any protocol: who it is, its admission, its timers and its end. */
public final class ClientSocket {
  private static final Logger log = LoggerFactory.getLogger(ClientSocket.class);

  private static final int CONNECTION_BYTES = 8 * 1024;
  private static final long TICK_MS = 500;

  /** Thousands of idle devices must cost next to no CPU. */
  private static final long IDLE_TICK_MS = 5000;

  /** How long a client may read nothing while others lack memory that no spool can free. */
  private static final long STALL_MS = 30_000;

  public final Channel socket;
  public final BrokerWorker worker;
  public final AmqpBroker broker;
  public final Connections registry;
  public final InputFlow input;
  public final SocketOutput output;
  public final ExclusiveQueues exclusives;

  /** The heap of the connection, its channels and its consumers. */
  public final StateBudget.Account state;

  /** The two ends, which differ from the socket's behind a proxy. */
  public final InetSocketAddress peer;

  public final InetSocketAddress local;

  private final ClientKind kind;
  private final long connectedAtMs;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private @Nullable ClientProtocol protocol;
  private @Nullable WebUpgrade upgrade;
  private @Nullable Future<?> ticker;
  private String vhost = "";
  private String user = "";
  private volatile boolean open;
  private int cutOffsAtOpen;
  private BooleanSupplier replaced = () -> false;

  /** Whether the client has left while a publish that it wanted confirmed was delayed. */
  private boolean gaveUp;

  private long receivedBytes;
  private long deadlineMs = Long.MAX_VALUE;
  private @Nullable String deadlineReason;
  private long silenceMs;
  private long heartbeatMs;
  private long nextTickMs;
  private long lastReadMs;
  private long lastWriteMs;
  private long lastRoomMs;
  private long seenSentBytes;

  ClientSocket(
      Connections registry,
      BrokerWorker worker,
      ClientKind kind,
      Channel socket,
      InetSocketAddress peer,
      InetSocketAddress local) {
    this.registry = registry;
    this.worker = worker;
    this.broker = worker.broker();
    this.kind = kind;
    this.socket = socket;
    this.peer = peer;
    this.local = local;
    exclusives = new ExclusiveQueues(broker);
    state = broker.budget().open(StateKind.SESSIONS);
    connectedAtMs = broker.clock().wallClockMs();
    lastRoomMs = nowMs();
    input = new InputFlow(this);
    Bytes bytes = new Bytes();
    output =
        new SocketOutput(
            socket.pipeline().addLast(bytes).context(bytes), broker, input::updateReading);
  }

  void start(FrontEnd frontEnd) {
    protocol = frontEnd.accept(this);
    socket.pipeline().addLast(new Last());
    tickWithin(TICK_MS);
  }

  ClientProtocol protocol() {
    return requireNonNull(protocol);
  }

  public ClientKind kind() {
    return kind;
  }

  /** Returns what a WebSocket's request has said, or null. */
  public @Nullable WebUpgrade upgrade() {
    return upgrade;
  }

  public void setUpgrade(WebUpgrade upgrade) {
    this.upgrade = upgrade;
  }

  public long nowMs() {
    return broker.clock().monotonicMs();
  }

  public String name() {
    return NetUtil.toSocketAddressString(peer.getAddress().getHostAddress(), peer.getPort())
        + " -> "
        + NetUtil.toSocketAddressString(local.getAddress().getHostAddress(), local.getPort());
  }

  public String user() {
    return user;
  }

  /**
   * Admits a client that has logged in, or throws if a limit or the node's state forbids that.
   *
   * @param extraBytes the heap of what the client has said about itself
   */
  public void open(String vhost, String user, int extraBytes) {
    reserve(CONNECTION_BYTES + extraBytes, "connection");
    cutOffsAtOpen = registry.cutOffs();
    registry.admit(vhost, user);
    this.vhost = vhost;
    this.user = user;
    open = true;
    deadlineMs = Long.MAX_VALUE;
  }

  /** Returns whether it has been admitted, and has not begun to end. Any thread may ask. */
  public boolean isOpen() {
    return open;
  }

  /** Sets how a protocol with sessions tells that another connection has this one's session. */
  public void setReplaced(BooleanSupplier replaced) {
    this.replaced = replaced;
  }

  /**
   * Decides on one of the client's publishes, so that it does not follow what the client has since
   * published through another connection. A client that left without a confirm repeats the message
   * if it still wants it. Invariant: after one such publish is dropped, so are the later ones,
   * which would otherwise overtake its repeat.
   */
  Verdict verdict(boolean confirming, boolean delayed) {
    // The lease is read first: it is renewed only after the node has learnt what it has lost.
    boolean sure = broker.lease().isValid();
    gaveUp |= confirming && delayed && !socket.isOpen();
    if ((confirming && gaveUp) || replaced.getAsBoolean() || registry.cutOffs() != cutOffsAtOpen) {
      return Verdict.DROP;
    }
    return sure ? Verdict.SEND : Verdict.WAIT;
  }

  /** Counts the heap of something new, or throws 506. */
  public void reserve(int bytes, String what) {
    if (!state.admitsNew(bytes)) {
      throw new AmqpException(
          ReplyCode.RESOURCE_ERROR, "the node's heap has no room for another " + what);
    }
    state.add(bytes);
  }

  /** Closes the socket after a while, unless it opens first. A reason is logged. */
  public void closeIn(long delayMs, @Nullable String reason) {
    deadlineMs = nowMs() + delayMs;
    deadlineReason = reason;
    tickWithin(delayMs);
  }

  /** Sets for how long the client and the server may be silent, or 0 for no limit. */
  public void setHeartbeats(long clientMs, long serverMs) {
    silenceMs = clientMs;
    heartbeatMs = serverMs;
    lastReadMs = nowMs();
    lastWriteMs = lastReadMs;
    tickWithin(TICK_MS);
  }

  /**
   * Ends the connection's service. The protocol closes the socket.
   *
   * @param finish ends the protocol's work, and completes on the loop once that is stored
   * @param isFinished whether no command is left that may use an exclusive queue
   */
  public CompletableFuture<Void> end(
      Supplier<CompletableFuture<Void>> finish, BooleanSupplier isFinished) {
    if (open) {
      open = false;
      registry.countConnection(vhost, user, -1);
    }
    input.end();
    // The exclusive queues go last, because the remaining commands may still use them. Once those
    // have been sent, a shard that is down must not keep the names locked.
    Runnable unlock =
        () -> {
          if (isFinished.getAsBoolean()) {
            exclusives.close();
          }
        };
    var overdue = worker.loop().scheduleWithFixedDelay(unlock, 2, 2, TimeUnit.SECONDS);
    ended.thenRun(() -> overdue.cancel(false));
    finish.get().thenCompose(_ -> exclusives.close()).thenRun(() -> ended.complete(null));
    return ended;
  }

  /**
   * Completes, on any thread, once the connection is closing and all that it has sent is stored.
   */
  public CompletableFuture<Void> ended() {
    return ended;
  }

  /** Closes the socket at once, and logs why. */
  public void drop(String reason) {
    log.warn("Dropped {} connection because {} name={}", kind.withArticle(), reason, name());
    socket.close();
  }

  private void tickWithin(long delayMs) {
    long atMs = nowMs() + delayMs;
    if (socket.isOpen() && (ticker == null || atMs < nextTickMs)) {
      cancelTick();
      nextTickMs = atMs;
      ticker = worker.loop().schedule(this::tick, delayMs, TimeUnit.MILLISECONDS);
    }
  }

  private void cancelTick() {
    if (ticker != null) {
      ticker.cancel(false);
    }
  }

  private void tick() {
    ticker = null;
    long nowMs = nowMs();
    boolean busy = input.tick(nowMs) || output.queuedBytes() > 0;
    // While the server does not read, it cannot see heartbeats, so that time is not held against
    // the client.
    if (!socket.config().isAutoRead()) {
      lastReadMs = nowMs;
      busy = true;
    }
    lastWriteMs = output.sentBytes() != seenSentBytes ? nowMs : lastWriteMs;
    lastRoomMs = output.holdsUpOthers() ? Math.max(lastRoomMs, lastWriteMs) : nowMs;
    seenSentBytes = output.sentBytes();
    long silentAtMs = open && silenceMs > 0 ? lastReadMs + silenceMs : Long.MAX_VALUE;
    if (nowMs >= deadlineMs) {
      Optional.ofNullable(deadlineReason).ifPresentOrElse(this::drop, socket::close);
    } else if (nowMs >= silentAtMs) {
      protocol().onSilence();
      drop("it missed its heartbeats");
    } else if (nowMs - lastRoomMs > STALL_MS) {
      drop("it reads nothing, and the node has no other memory or disk space for deliveries");
    } else if (open
        && heartbeatMs > 0
        && output.queuedBytes() == 0
        && nowMs - lastWriteMs + 2 * TICK_MS > heartbeatMs) {
      protocol().sendHeartbeat();
    }
    busy |= protocol().tick(nowMs) || heartbeatMs > 0;
    // On a grid, so that the loop wakes up once for many connections.
    long idleAtMs = nowMs - Math.floorMod(nowMs, TICK_MS) + IDLE_TICK_MS;
    long dueMs = Math.min(idleAtMs, Math.min(deadlineMs, silentAtMs));
    tickWithin(busy || dueMs <= nowMs ? TICK_MS : dueMs - nowMs);
  }

  /**
   * Returns a snapshot with what only the protocol knows.
   *
   * @param version as RabbitMQ shows it, such as {@code 3-1-1}
   */
  public ConnectionInfo describe(
      String version,
      String mechanism,
      int channelMax,
      int frameMax,
      int heartbeatSeconds,
      FieldTable clientProperties,
      List<ConnectionInfo.ChannelInfo> channels) {
    SslHandler tls = socket.pipeline().get(SslHandler.class);
    SSLSession session = tls == null ? null : tls.engine().getSession();
    X509Certificate certificate = ClientLogin.certificate(socket);
    return new ConnectionInfo(
        exclusives.id(),
        name(),
        broker.self().name(),
        vhost,
        user,
        mechanism,
        local.getAddress().getHostAddress(),
        local.getPort(),
        peer.getAddress().getHostAddress(),
        peer.getPort(),
        input.state(),
        session == null ? "" : session.getProtocol(),
        session == null ? "" : session.getCipherSuite(),
        certificate == null ? "" : certificate.getSubjectX500Principal().getName(),
        channelMax,
        frameMax,
        heartbeatSeconds,
        connectedAtMs,
        receivedBytes,
        output.sentBytes(),
        clientProperties,
        channels,
        kind.label() + " " + version);
  }

  /** Returns the numbers of a connection that has no listed channels. */
  public ConnectionCounts counts(@Nullable ClientChannel whole, int consumers) {
    return new ConnectionCounts(
        exclusives.id(),
        vhost,
        whole == null ? kind.protocol() : whole.protocol,
        receivedBytes,
        output.sentBytes(),
        whole != null && whole.counters.snapshot().publish() > 0 ? 1 : 0,
        consumers,
        List.of());
  }

  /** Sees the bytes that arrive, and hands those that later handlers write to the output. */
  private final class Bytes extends ChannelDuplexHandler {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      int count = ((ByteBuf) bytes).readableBytes();
      receivedBytes += count;
      lastReadMs = nowMs(); // Part of a large frame is a sign of life too.
      context.fireChannelRead(bytes);
      input.onRead(count);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      context.fireChannelReadComplete();
      input.onReadComplete();
    }

    /** Netty's decoders ask for the rest of a frame, also while reading is paused. */
    @Override
    public void read(ChannelHandlerContext context) {
      if (socket.config().isAutoRead()) {
        context.read();
      }
    }

    @Override
    public void write(ChannelHandlerContext context, Object bytes, ChannelPromise promise) {
      output.append((ByteBuf) bytes);
      promise.trySuccess();
    }

    @Override
    public void flush(ChannelHandlerContext context) {
      output.flush();
    }
  }

  private final class Last extends ChannelInboundHandlerAdapter {
    @Override
    public void channelInactive(ChannelHandlerContext context) {
      protocol().onClosed();
      cancelTick();
      // Publishes outlive the socket, and their memory stays counted until they are stored.
      ended.thenRunAsync(
          () -> {
            state.close();
            input.close();
          },
          worker.loop());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (cause instanceof IOException || cause.getCause() instanceof IOException) {
        log.info(
            "Lost {} connection name={} reason={}", kind.withArticle(), name(), cause.toString());
      } else {
        log.error(
            "Closing {} connection after an unexpected error name={}",
            kind.withArticle(),
            name(),
            cause);
      }
      socket.close();
    }
  }
}
