package io.castellan.server.zk.pipeline;

import io.castellan.server.auth.SaslServerExchange;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.quorum.ElectionHello;
import io.castellan.zk.protocol.quorum.PacketType;
import io.castellan.zk.protocol.quorum.QuorumAuthPacket;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of quorum SASL: authenticates a connecting peer before any of its messages are
 * processed, then removes itself from the pipeline. Owned by the connection's event loop.
 *
 * <p>On a quorum port, authentication comes first. On an election port, the peer first sends its
 * initial election message, which this handler buffers until authentication completes. If SASL is
 * not required, unauthenticated peers are accepted.
 */
final class QuorumAuthHandler extends ByteToMessageDecoder {
  private static final Logger log = LoggerFactory.getLogger(QuorumAuthHandler.class);

  private final SaslServerMechanism mechanism;
  private final boolean required;
  private @Nullable ByteBuf hello;
  private @Nullable SaslServerExchange exchange;

  /**
   * Creates the server-side quorum SASL handler for one connection.
   *
   * @param required whether to reject unauthenticated peers
   */
  QuorumAuthHandler(SaslServerMechanism mechanism, boolean required) {
    this.mechanism = mechanism;
    this.required = required;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws SaslException {
    if (in.readableBytes() < Long.BYTES) {
      return;
    }
    if (exchange == null && !QuorumAuthPacket.begins(in)) {
      if (hello != null || isLearnerInfo(in)) {
        onUnauthenticated(context, in, out, "the peer did not start SASL authentication");
      } else if (in.readableBytes() >= ElectionHello.neededBytes(in)) {
        hello = in.readRetainedSlice(ElectionHello.neededBytes(in));
      }
      return;
    }
    if (in.readableBytes() < QuorumAuthPacket.neededBytes(in)) {
      return;
    }
    QuorumAuthPacket packet = QuorumAuthPacket.read(new JuteReader(in));
    try {
      evaluateToken(context, packet.token());
    } catch (SaslException e) {
      sendAuthPacket(context, QuorumAuthPacket.ERROR, new byte[0]);
      onUnauthenticated(context, in, out, String.valueOf(e.getMessage()));
      return;
    }
    if (exchange != null && exchange.isComplete()) {
      log.info(
          "Authenticated quorum peer name={} peer={}",
          exchange.authorizationId(),
          context.channel().remoteAddress());
      complete(context, out);
    }
  }

  /**
   * Returns whether the data starts with FOLLOWERINFO or OBSERVERINFO, a learner's first packet on
   * a quorum port.
   */
  private static boolean isLearnerInfo(ByteBuf in) {
    int type = in.getInt(in.readerIndex());
    return type == PacketType.FOLLOWER_INFO.code() || type == PacketType.OBSERVER_INFO.code();
  }

  private void evaluateToken(ChannelHandlerContext context, byte @Nullable [] token)
      throws SaslException {
    SaslServerExchange current = exchange;
    if (current == null) {
      current = mechanism.newExchange();
      exchange = current;
    }
    byte[] challenge = current.evaluateResponse(token == null ? new byte[0] : token);
    sendAuthPacket(
        context,
        current.isComplete() ? QuorumAuthPacket.SUCCESS : QuorumAuthPacket.IN_PROGRESS,
        challenge);
  }

  private static void sendAuthPacket(
      ChannelHandlerContext context, int status, byte @Nullable [] challenge) {
    ByteBuf packet = context.alloc().buffer();
    new QuorumAuthPacket(status, challenge).write(new JuteWriter(packet));
    context.writeAndFlush(packet);
  }

  /**
   * Rejects or accepts a peer that has not authenticated, depending on whether SASL is required.
   */
  private void onUnauthenticated(
      ChannelHandlerContext context, ByteBuf in, List<Object> out, String reason) {
    if (required) {
      log.warn(
          "Rejected an unauthenticated quorum peer because quorum.auth.serverRequireSasl is true:"
              + " {} peer={}",
          reason,
          context.channel().remoteAddress());
      in.skipBytes(in.readableBytes());
      context.close();
    } else {
      log.info(
          "Accepted an unauthenticated quorum peer because SASL is not required: {} peer={}",
          reason,
          context.channel().remoteAddress());
      complete(context, out);
    }
  }

  private void complete(ChannelHandlerContext context, List<Object> out) {
    if (hello != null) {
      out.add(hello);
      hello = null;
    }
    // Removing this decoder passes any bytes already read to the next handler.
    context.pipeline().remove(this);
  }

  /**
   * Called when the connection closes. If SASL is optional, passes the peer's buffered initial
   * election message to the next handler. A peer with a lower server id sends that message and
   * disconnects without authenticating. This server must still see the message, so that it connects
   * back.
   */
  @Override
  protected void decodeLast(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws Exception {
    super.decodeLast(context, in, out);
    if (hello != null && !required) {
      out.add(hello);
      hello = null;
    }
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    if (hello != null) {
      hello.release();
      hello = null;
    }
    if (exchange != null) {
      exchange.close();
    }
  }
}
