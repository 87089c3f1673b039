package io.castellan.server.zk.pipeline;

import io.castellan.server.auth.SaslClientLogin;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.QuorumAuthPacket;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The client side of quorum SASL: authenticates this server to a peer, then removes itself from the
 * pipeline. Owned by the connection's event loop.
 *
 * <p>On an election port, an initial message with the server's ID and address is sent before
 * authentication. On a quorum port, authentication comes first. The handler recognizes the kind of
 * port from the first bytes written.
 *
 * <p>The initial message's write promise completes only after authentication. Otherwise the sender
 * could close the connection during authentication, which Apache ZooKeeper treats as a failure.
 */
final class QuorumAuthClientHandler extends ChannelDuplexHandler {
  /**
   * The first four bytes of the initial message that this server sends on a leader election
   * connection.
   */
  private static final int HELLO = -1;

  private record PendingWrite(Object message, ChannelPromise promise) {}

  private final SaslClientLogin login;
  private final String host;
  private final ArrayDeque<PendingWrite> pendingWrites = new ArrayDeque<>();
  private @Nullable ChannelPromise helloPromise;
  private SaslClientLogin.@Nullable ClientExchange exchange;
  private @Nullable ByteBuf partialPacket;

  QuorumAuthClientHandler(SaslClientLogin login, String host) {
    this.login = login;
    this.host = host;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws SaslException {
    if (exchange != null) {
      pendingWrites.add(new PendingWrite(message, promise));
      return;
    }
    if (message instanceof ByteBuf first
        && first.readableBytes() >= Integer.BYTES
        && first.getInt(first.readerIndex()) == HELLO) {
      helloPromise = promise;
      context.write(first);
    } else {
      pendingWrites.add(new PendingWrite(message, promise));
    }
    SaslClientLogin.ClientExchange started = login.newExchange(host);
    exchange = started;
    sendAuthPacket(context, started.evaluateChallenge(new byte[0]));
  }

  private static void sendAuthPacket(ChannelHandlerContext context, byte[] token) {
    ByteBuf packet = context.alloc().buffer();
    new QuorumAuthPacket(QuorumAuthPacket.IN_PROGRESS, token).write(new JuteWriter(packet));
    context.writeAndFlush(packet);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws SaslException {
    ByteBuf in = (ByteBuf) message;
    if (partialPacket != null) {
      in = partialPacket.writeBytes(in);
      ReferenceCountUtil.release(message);
      partialPacket = null;
    }
    try {
      readAuthPacket(context, in);
    } finally {
      in.release();
    }
  }

  /**
   * Processes the peer's next packet, or buffers it if incomplete. The caller releases {@code in}.
   */
  private void readAuthPacket(ChannelHandlerContext context, ByteBuf in) throws SaslException {
    SaslClientLogin.ClientExchange current = exchange;
    if (current == null) {
      throw new SaslException("Quorum peer sent data before SASL authentication started");
    }
    if (in.readableBytes() < QuorumAuthPacket.neededBytes(in)) {
      partialPacket = context.alloc().buffer().writeBytes(in);
      return;
    }
    QuorumAuthPacket packet = QuorumAuthPacket.read(new JuteReader(in));
    byte[] token = packet.token();
    switch (packet.status()) {
      case QuorumAuthPacket.IN_PROGRESS ->
          sendAuthPacket(context, current.evaluateChallenge(token == null ? new byte[0] : token));
      case QuorumAuthPacket.SUCCESS -> {
        if (!current.isComplete()) {
          current.evaluateChallenge(token == null ? new byte[0] : token);
        }
        if (!current.isComplete()) {
          throw new SaslException(
              "Quorum peer reported success before SASL authentication was complete");
        }
        finish(context, in);
      }
      default ->
          throw new SaslException(
              login + " was rejected by the quorum peer; check the JAAS credentials");
    }
  }

  private void finish(ChannelHandlerContext context, ByteBuf rest) {
    PendingWrite next;
    while ((next = pendingWrites.poll()) != null) {
      context.write(next.message(), next.promise());
    }
    context.flush();
    context.pipeline().remove(this);
    if (rest.isReadable()) {
      context.fireChannelRead(rest.retain());
      context.fireChannelReadComplete();
    }
    if (helloPromise != null) {
      helloPromise.trySuccess();
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (exchange == null) {
      context.flush();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    ClosedChannelException closed = new ClosedChannelException();
    if (helloPromise != null) {
      helloPromise.tryFailure(closed);
    }
    PendingWrite next;
    while ((next = pendingWrites.poll()) != null) {
      ReferenceCountUtil.release(next.message());
      next.promise().tryFailure(closed);
    }
    if (partialPacket != null) {
      partialPacket.release();
      partialPacket = null;
    }
    context.fireChannelInactive();
  }
}
