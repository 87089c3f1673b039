package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a connection to a broker with SASL, for the first time or again, and then removes
 * itself from the pipeline. Writes are queued until then. Owned by the connection's event loop.
 */
final class KafkaSaslClientHandler extends ChannelDuplexHandler {
  /**
   * The SaslHandshake version to send. Every broker since 1.0 supports it, and it is not a flexible
   * version.
   */
  private static final short HANDSHAKE_VERSION = 1;

  /** The first SaslAuthenticate version with the session's lifetime (KIP-368). */
  private static final short LIFETIME_VERSION = 1;

  private static final short UNKNOWN = -1;

  private record PendingWrite(Object message, ChannelPromise promise) {}

  private final SaslClientLogin login;
  private final String host;

  private final Codecs codecs;
  private final @Nullable KafkaFrameDecoder frameDecoder;
  private final ArrayDeque<PendingWrite> pendingWrites = new ArrayDeque<>();
  private SaslClientLogin.@Nullable ClientExchange exchange;
  private boolean started;
  private int correlationId;
  private short authenticateVersion = UNKNOWN;

  /**
   * Creates the handler.
   *
   * @param frameDecoder decodes the SASL responses and is removed together with this handler; null
   *     if the connection's own decoder comes first
   */
  KafkaSaslClientHandler(
      SaslClientLogin login, String host, Codecs codecs, @Nullable KafkaFrameDecoder frameDecoder) {
    this.login = login;
    this.host = host;

    this.codecs = codecs;
    this.frameDecoder = frameDecoder;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (context.pipeline().get(BrokerClientConnection.class) == null) {
      // Another protocol follows the login, so the session cannot be renewed.
      sendHandshake(context, 0);
    } else {
      sendRequest(
          context,
          ApiKey.API_VERSIONS,
          (short) 0,
          ApiVersions.Request.class,
          new ApiVersions.Request("", "", null, -1));
    }
    context.fireChannelActive();
  }

  /** Starts another login on a connection that has no request in flight. */
  private void reauthenticate(ChannelHandlerContext connection) {
    var next = new KafkaSaslClientHandler(login, host, codecs, null);
    connection.pipeline().addBefore(connection.name(), null, next);
    next.sendHandshake(connection.pipeline().context(next), authenticateVersion);
  }

  private void onVersionsResponse(ChannelHandlerContext context, ByteBuf frame) {
    ResponseHeader.read(frame, ApiKey.API_VERSIONS.responseHeaderVersion(0));
    var versions =
        new BrokerApiVersions(codecs.of(ApiVersions.Response.class, 0).read(frame).apiKeys());
    sendHandshake(
        context, Math.max(0, versions.nearest(ApiKey.SASL_AUTHENTICATE, LIFETIME_VERSION)));
  }

  private void sendHandshake(ChannelHandlerContext context, int versionOfAuthenticate) {
    authenticateVersion = (short) versionOfAuthenticate;
    sendRequest(
        context,
        ApiKey.SASL_HANDSHAKE,
        HANDSHAKE_VERSION,
        SaslHandshake.Request.class,
        new SaslHandshake.Request(login.mechanism()));
  }

  private <Q extends Record> void sendRequest(
      ChannelHandlerContext context, ApiKey api, short version, Class<Q> type, Q request) {
    RequestHeader header = new RequestHeader(api, version, ++correlationId, "login");
    List<Object> parts = new ArrayList<>(1);
    OutboundFrame.request(context.alloc(), header, codecs.of(type, version), request)
        .transferTo(parts);
    parts.forEach(part -> context.write(part, context.voidPromise()));
    context.flush();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws IOException {
    ByteBuf frame = (ByteBuf) message;
    try {
      if (authenticateVersion == UNKNOWN) {
        onVersionsResponse(context, frame);
      } else if (exchange == null) {
        onHandshakeResponse(context, frame);
      } else {
        onAuthenticateResponse(context, frame, exchange);
      }
    } finally {
      frame.release();
    }
  }

  private void onHandshakeResponse(ChannelHandlerContext context, ByteBuf frame)
      throws IOException {
    ResponseHeader.read(frame, ApiKey.SASL_HANDSHAKE.responseHeaderVersion(HANDSHAKE_VERSION));
    SaslHandshake.Response response =
        codecs.of(SaslHandshake.Response.class, HANDSHAKE_VERSION).read(frame);
    if (response.errorCode() == ErrorCode.ILLEGAL_SASL_STATE.code()) {
      throw new SaslException("the listener does not use SASL");
    } else if (response.errorCode() != ErrorCode.NONE.code()) {
      throw new SaslException(
          "SASL mechanism "
              + login.mechanism()
              + " is not enabled on the broker (enabled: "
              + response.mechanisms()
              + ")");
    }
    if (started) {
      throw new SaslException(
          "SASL mechanism " + login.mechanism() + " got a second handshake response");
    }
    started = true;
    BlockingTaskThreadPools.logins().execute(() -> createInitialToken(context));
  }

  /**
   * Creates the first SASL token. Runs off the event loop, because Kerberos may block for minutes
   * if the KDC is down.
   */
  private void createInitialToken(ChannelHandlerContext context) {
    if (!context.channel().isActive()) {
      return; // Do not start the SASL exchange, because the connection has already closed.
    }
    try {
      SaslClientLogin.ClientExchange newExchange = login.newExchange(host);
      byte[] token = newExchange.evaluateChallenge(new byte[0]);
      context.executor().execute(() -> onInitialToken(context, newExchange, token));
    } catch (SaslException | RuntimeException e) {
      if (context.channel().isActive()) {
        context.fireExceptionCaught(e);
      }
    }
  }

  private void onInitialToken(
      ChannelHandlerContext context, SaslClientLogin.ClientExchange newExchange, byte[] token) {
    if (context.channel().isActive()) {
      exchange = newExchange;
      sendToken(context, token);
    }
  }

  private void sendToken(ChannelHandlerContext context, byte[] token) {
    sendRequest(
        context,
        ApiKey.SASL_AUTHENTICATE,
        authenticateVersion,
        SaslAuthenticate.Request.class,
        new SaslAuthenticate.Request(Bytes.wrap(token)));
  }

  private void onAuthenticateResponse(
      ChannelHandlerContext context, ByteBuf frame, SaslClientLogin.ClientExchange current)
      throws IOException {
    ResponseHeader.read(frame, ApiKey.SASL_AUTHENTICATE.responseHeaderVersion(authenticateVersion));
    SaslAuthenticate.Response response =
        codecs.of(SaslAuthenticate.Response.class, authenticateVersion).read(frame);
    if (response.errorCode() != ErrorCode.NONE.code()) {
      current.onRejected();
      String message = login + " failed to authenticate: " + response.errorMessage();
      throw response.errorCode() == ErrorCode.SASL_AUTHENTICATION_FAILED.code()
          ? new SaslLoginException(message)
          : new SaslException(message);
    }
    byte[] next =
        current.isComplete()
            ? new byte[0]
            : current.evaluateChallenge(response.authBytes().toByteArray());
    if (current.isComplete() && next.length == 0) {
      finish(context, response.sessionLifetimeMs());
    } else {
      sendToken(context, next);
    }
  }

  private void finish(ChannelHandlerContext context, long sessionMs) {
    PendingWrite next;
    while ((next = pendingWrites.poll()) != null) {
      context.write(next.message(), next.promise());
    }
    context.flush();
    BrokerClientConnection connection = context.pipeline().get(BrokerClientConnection.class);
    if (frameDecoder != null) {
      context.pipeline().remove(frameDecoder);
    }
    context.pipeline().remove(this);
    if (connection != null) {
      connection.onAuthenticated(sessionMs, this::reauthenticate);
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    pendingWrites.add(new PendingWrite(message, promise));
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    // Do nothing: the queued writes are flushed when authentication completes.
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    PendingWrite next;
    while ((next = pendingWrites.poll()) != null) {
      ReferenceCountUtil.release(next.message());
    }
    context.fireChannelInactive();
  }
}
