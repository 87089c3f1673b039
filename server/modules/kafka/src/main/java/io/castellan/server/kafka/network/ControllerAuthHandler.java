package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.auth.Principal;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs Kafka's authentication (TLS, SaslHandshake and SaslAuthenticate) on a connection that
 * then switches to another protocol. All other frames are passed to the next handler, which must
 * check {@link #principal}. Owned by the connection's event loop.
 */
public final class ControllerAuthHandler extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(ControllerAuthHandler.class);

  /** The frame size limit of a listener without SASL. */
  private static final int MAX_FRAME_BYTES = 64 * 1024;

  private final KafkaConnectionAuthenticator authenticator;
  private final KafkaFrameDecoder frames;
  private final Codecs codecs;
  private boolean tokenWaiting;

  private ControllerAuthHandler(
      KafkaConnectionAuthenticator authenticator, int maxFrameBytes, Codecs codecs) {
    this.authenticator = authenticator;
    this.frames = new KafkaFrameDecoder(maxFrameBytes);
    this.codecs = codecs;
  }

  /** Appends TLS, a frame decoder and this handler to the pipeline of an accepted connection. */
  public static ControllerAuthHandler install(
      Channel channel, String listener, ListenerAuthConfig config, Codecs codecs) {
    KafkaConnectionAuthenticator authenticator =
        new KafkaConnectionAuthenticator(
            new KafkaConnectionIdentity(
                listener, (InetSocketAddress) channel.remoteAddress(), Principal.ANONYMOUS),
            config.sasl(),
            Clock.SYSTEM);
    if (config.tls() != null) {
      config.tls().prepare(channel, config.handshakeListener(authenticator));
    }
    ControllerAuthHandler handler =
        new ControllerAuthHandler(
            authenticator,
            config.sasl() == null ? MAX_FRAME_BYTES : config.sasl().maxTokenBytes(),
            codecs);
    channel.pipeline().addLast(handler.frames, handler);
    return handler;
  }

  /**
   * Returns the peer's principal, or null if the peer has not completed the authentication that the
   * listener requires.
   */
  public @Nullable Principal principal() {
    return authenticator.isComplete() ? authenticator.identity().principal() : null;
  }

  /** Returns the remaining lifetime of the SASL session, or 0 if it does not expire. */
  public long sessionLifetimeMs() {
    return authenticator.sessionLifetimeMs();
  }

  /** Removes this handler and its frame decoder. TLS stays in place. */
  public void uninstall(ChannelPipeline pipeline) {
    pipeline.remove(frames).remove(this);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf frame = (ByteBuf) message;
    int api = frame.readableBytes() < Short.BYTES ? -1 : frame.getShort(frame.readerIndex());
    boolean handshake =
        api == ApiKey.SASL_HANDSHAKE.id()
            && !authenticator.isComplete()
            && authenticator.canHandshake();
    if (!handshake
        && !(api == ApiKey.SASL_AUTHENTICATE.id() && authenticator.expectsSaslAuthenticate())) {
      context.fireChannelRead(frame);
      return;
    }
    try {
      RequestHeader header = RequestHeader.read(frame);
      if (handshake) {
        onHandshake(
            context,
            header,
            codecs.of(SaslHandshake.Request.class, header.apiVersion()).read(frame));
      } else {
        onAuthenticate(
            context,
            header,
            codecs.of(SaslAuthenticate.Request.class, header.apiVersion()).read(frame));
      }
    } finally {
      frame.release();
    }
  }

  private void onHandshake(
      ChannelHandlerContext context, RequestHeader header, SaslHandshake.Request request) {
    boolean enabled = authenticator.selectMechanism(request.mechanism(), false);
    ErrorCode error = enabled ? ErrorCode.NONE : ErrorCode.UNSUPPORTED_SASL_MECHANISM;
    respond(
        context,
        header,
        SaslHandshake.Response.class,
        new SaslHandshake.Response(error.code(), authenticator.mechanisms()));
    if (!enabled) {
      context.close();
    }
  }

  private void onAuthenticate(
      ChannelHandlerContext context, RequestHeader header, SaslAuthenticate.Request request) {
    if (tokenWaiting) {
      // The client sent another SASL token without waiting for the previous response. Close the
      // connection, because queuing tokens would take unbounded memory.
      context.close();
      return;
    }
    byte[] clientToken = request.authBytes().toByteArray();
    CompletionStage<?> prepared = authenticator.prepare(clientToken);
    if (prepared == null) {
      authenticate(context, header, clientToken);
    } else {
      tokenWaiting = true;
      prepared.whenCompleteAsync(
          (result, failure) -> authenticate(context, header, clientToken), context.executor());
    }
  }

  private void authenticate(
      ChannelHandlerContext context, RequestHeader header, byte[] clientToken) {
    tokenWaiting = false;
    if (!context.channel().isOpen()) {
      return;
    }
    try {
      byte[] token = authenticator.evaluateToken(clientToken);
      respond(
          context,
          header,
          SaslAuthenticate.Response.class,
          new SaslAuthenticate.Response(
              ErrorCode.NONE.code(), null, token == null ? Bytes.EMPTY : Bytes.wrap(token), 0));
    } catch (SaslException e) {
      log.warn(
          "SASL authentication failed: {} listener={} peer={}",
          authenticator.describeFailure(e.getMessage()),
          authenticator.identity().listenerName(),
          authenticator.identity().peer());
      SaslAuthenticate.Response failure =
          new SaslAuthenticate.Response(
              ErrorCode.SASL_AUTHENTICATION_FAILED.code(), "invalid credentials", Bytes.EMPTY, 0);
      Runnable fail =
          () -> {
            respond(context, header, SaslAuthenticate.Response.class, failure);
            context.close();
          };
      context.executor().schedule(fail, authenticator.failureDelayMs(), TimeUnit.MILLISECONDS);
    }
  }

  private <R extends Record> void respond(
      ChannelHandlerContext context, RequestHeader header, Class<R> type, R response) {
    List<Object> parts = new ArrayList<>(1);
    OutboundFrame.response(
            context.alloc(),
            header.apiKey(),
            header.apiVersion(),
            header.correlationId(),
            codecs.of(type, header.apiVersion()),
            response)
        .transferTo(parts);
    parts.forEach(context::write);
    context.flush();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    authenticator.close();
  }
}
