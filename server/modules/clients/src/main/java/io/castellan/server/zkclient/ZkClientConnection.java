package io.castellan.server.zkclient;

import io.castellan.server.auth.SaslClientLogin;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Auth;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.ReplyHeader;
import io.castellan.zk.protocol.message.RequestHeader;
import io.castellan.zk.protocol.message.Sasl;
import io.castellan.zk.protocol.message.SetWatches;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.local.LocalChannel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a ZooKeeper session: framing, pings and the read timeout. Owned by its event
 * loop.
 *
 * <p>As in Apache's client, a ping is sent after a third of the session timeout without a request,
 * and the connection is closed after two thirds without any data from the server. That leaves the
 * last third to reach another server before the session expires.
 */
final class ZkClientConnection extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger log = LoggerFactory.getLogger(ZkClientConnection.class);
  private static final int MIN_TICK_MS = 10;

  /** The xid of SASL requests. No other request is in flight during a login, so any value works. */
  private static final int LOGIN_XID = 0;

  private static final byte[] EMPTY_TOKEN = {};

  private final ZkClientSession session;
  private final String peer;
  private final int connectTimeoutMs;
  private final int maxSentBytes;
  private @Nullable ChannelHandlerContext context;
  private @Nullable ScheduledFuture<?> ticks;
  private String reason = "closed by the server";
  private SaslClientLogin.@Nullable ClientExchange saslExchange;
  private Runnable onLoggedIn = () -> {};
  private boolean established;
  private boolean closingSession;
  private int closeSessionXid;
  private int timeoutMs;
  private int lastFrameBytes;
  private long lastWrittenNanos;
  private long lastReceivedNanos;
  private long lastTickNanos;

  ZkClientConnection(ZkClientSession session, String peer, int connectTimeoutMs, int maxSentBytes) {
    this.session = session;
    this.peer = peer;
    this.connectTimeoutMs = connectTimeoutMs;
    this.maxSentBytes = maxSentBytes;
  }

  String peer() {
    return peer;
  }

  int lastFrameBytes() {
    return lastFrameBytes;
  }

  /**
   * Returns whether the session was established on this connection, even if it has since closed.
   */
  boolean isEstablished() {
    return established;
  }

  @Override
  public void channelActive(ChannelHandlerContext active) {
    context = active;
    lastReceivedNanos = System.nanoTime();
    ticks =
        active.executor().schedule(this::onReadTimeout, connectTimeoutMs, TimeUnit.MILLISECONDS);
    session.onOpen(this);
  }

  /** Sends the connect request. */
  void handshake(Connect.Request request) {
    writeFrame(request::write);
    flush();
  }

  /**
   * Authenticates with SASL before any other request is sent. A failure is reported to the session.
   *
   * @param done runs when authentication has succeeded
   */
  void login(SaslClientLogin login, Runnable done) {
    try {
      SaslClientLogin.ClientExchange exchange = login.newExchange(host());
      saslExchange = exchange;
      onLoggedIn = done;
      sendSaslToken(exchange.evaluateChallenge(new byte[0]));
    } catch (SaslException e) {
      failLogin(e);
    }
  }

  /** Returns the server's host name or address. */
  private String host() {
    return context != null && context.channel().remoteAddress() instanceof InetSocketAddress address
        ? address.getHostString()
        : "localhost";
  }

  private void sendSaslToken(byte[] token) {
    write(new RequestHeader(LOGIN_XID, OpCode.SASL.code()), new Sasl.Request(token)::write);
    flush();
  }

  private void onToken(SaslClientLogin.ClientExchange exchange, ByteBuf frame) {
    JuteReader reader = new JuteReader(frame);
    ReplyHeader header = ReplyHeader.read(reader);
    try {
      if (header.err() != KeeperError.OK.code()) {
        throw new SaslException("the server returned error " + header.err());
      }
      byte[] challenge = Sasl.Response.read(reader).token();
      byte[] nextToken =
          exchange.isComplete() || challenge == null
              ? EMPTY_TOKEN
              : exchange.evaluateChallenge(challenge);
      if (exchange.isComplete() && nextToken.length == 0) {
        saslExchange = null;
        onLoggedIn.run();
      } else if (challenge == null) {
        throw new SaslException("the server does not offer SASL");
      } else {
        sendSaslToken(nextToken);
      }
    } catch (SaslException e) {
      failLogin(e);
    }
  }

  private void failLogin(SaslException e) {
    log.error("SASL authentication with ZooKeeper failed: {} server={}", e.getMessage(), peer);
    session.onLoginFailed(this);
  }

  /** Sends the auth packets, restores the watches and starts the ping timer. */
  void establish(
      int timeoutMs, List<ZkClientSettings.Identity> identities, List<SetWatches.Request> watches) {
    this.timeoutMs = timeoutMs;
    established = true;
    for (ZkClientSettings.Identity identity : identities) {
      Auth.Request auth = new Auth.Request(0, identity.scheme(), identity.credentials());
      write(new RequestHeader(RequestHeader.AUTH_XID, OpCode.AUTH.code()), auth::write);
    }
    for (SetWatches.Request request : watches) {
      write(
          new RequestHeader(RequestHeader.SET_WATCHES_XID, OpCode.SET_WATCHES.code()),
          request::write);
    }
    flush();
    stopTicks();
    int tickMs = tickMs();
    lastTickNanos = System.nanoTime();
    ticks =
        activeContext()
            .executor()
            .scheduleWithFixedDelay(this::tick, tickMs, tickMs, TimeUnit.MILLISECONDS);
  }

  /**
   * Writes one request without flushing.
   *
   * @return false if it exceeds the maximum frame size, in which case nothing was written
   */
  boolean write(RequestHeader header, Consumer<JuteWriter> body) {
    return writeFrame(writer -> {
      header.write(writer);
      body.accept(writer);
    });
  }

  void flush() {
    lastWrittenNanos = System.nanoTime();
    ChannelHandlerContext active = activeContext();
    if (active.channel() instanceof LocalChannel) {
      // On an in-process Netty LocalChannel, flush in a separate task. Such a flush runs the peer's
      // handler synchronously, and Netty would ignore any nested flush that the handler causes.
      active.executor().execute(active::flush);
    } else {
      active.flush();
    }
  }

  /** Sends closeSession. The server closes the connection after it responds. */
  void sendCloseSession(int xid) {
    closingSession = true;
    closeSessionXid = xid;
    write(new RequestHeader(xid, OpCode.CLOSE_SESSION.code()), noBody -> {});
    flush();
  }

  void close() {
    reason = "closed by the client";
    activeContext().close();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext active, ByteBuf frame) {
    lastReceivedNanos = System.nanoTime();
    if (closingSession) {
      // Wait for the closeSession response, after which the server closes the connection. Ping
      // responses that arrive before it are ignored.
      ReplyHeader header = ReplyHeader.read(new JuteReader(frame));
      if (header.xid() == closeSessionXid) {
        session.onCloseSessionResponse(this, header);
      }
    } else if (saslExchange != null) {
      onToken(saslExchange, frame);
    } else if (established) {
      session.onFrame(this, frame);
    } else {
      session.onHandshake(this, Connect.Response.read(new JuteReader(frame)));
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext active) {
    session.onReadComplete();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext active, Throwable cause) {
    reason = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    active.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext inactive) {
    stopTicks();
    session.onClosed(this, reason);
  }

  private boolean writeFrame(Consumer<JuteWriter> content) {
    ByteBuf frame = activeContext().alloc().ioBuffer();
    JuteWriter writer = new JuteWriter(frame);
    int mark = writer.beginLength();
    content.accept(writer);
    writer.endLength(mark);
    lastFrameBytes = frame.readableBytes() - Integer.BYTES;
    if (lastFrameBytes > maxSentBytes) {
      frame.release();
      return false;
    }
    activeContext().write(frame, activeContext().voidPromise());
    return true;
  }

  private int tickMs() {
    return Math.max(MIN_TICK_MS, timeoutMs / 12);
  }

  /**
   * Sends a ping when one is due, or closes the connection on a read timeout. If this periodic
   * check runs late, it ignores the read timeout once. The process was then paused, and a response
   * may be waiting unread.
   */
  private void tick() {
    long now = System.nanoTime();
    boolean late = now - lastTickNanos > TimeUnit.MILLISECONDS.toNanos(2L * tickMs());
    lastTickNanos = now;
    if (!late && now - lastReceivedNanos > TimeUnit.MILLISECONDS.toNanos(timeoutMs * 2L / 3)) {
      onReadTimeout();
    } else if (now - lastWrittenNanos > TimeUnit.MILLISECONDS.toNanos(timeoutMs / 3)) {
      write(new RequestHeader(RequestHeader.PING_XID, OpCode.PING.code()), noBody -> {});
      flush();
    }
  }

  private void onReadTimeout() {
    long silentMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastReceivedNanos);
    reason = "no response for " + silentMs + " ms";
    activeContext().close();
  }

  private void stopTicks() {
    if (ticks != null) {
      ticks.cancel(false);
    }
  }

  private ChannelHandlerContext activeContext() {
    if (context == null) {
      throw new IllegalStateException("The ZooKeeper connection is not open");
    }
    return context;
  }
}
