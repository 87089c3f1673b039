package io.castellan.server.firststart;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.ensemble.ControllerHandshakeRequest;
import io.castellan.server.ensemble.EnsembleIdentity;
import io.castellan.server.firststart.ControllerAnswer.Kind;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.SaslLoginException;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks one controller what it runs. It first sends DescribeCluster, which a KRaft controller
 * answers. The embedded ensemble and a new controller close that connection, and are then sent a
 * {@link ControllerHandshakeRequest}. Thread-safe.
 */
final class ControllerProbe implements AutoCloseable {
  static final int TIMEOUT_MS = 5_000;

  private static final String CHECK_SECURITY = ". Check the controller listener's security config";
  private static final int MAX_RESPONSE_BYTES = 64 * 1024;

  private final NettyTransport transport;
  private final HostPort address;
  private final String clusterId;
  private final BlockingKafkaClient client;
  private final Dialer dialer = new Dialer();

  /**
   * Creates a probe that is not connected yet.
   *
   * @param transport has the controller listener's TLS and SASL
   * @param clusterId this node's cluster id, or empty
   */
  ControllerProbe(NettyTransport transport, Codecs codecs, HostPort address, String clusterId) {
    this.transport = transport;
    this.address = address;
    this.clusterId = clusterId;
    this.client =
        new BlockingKafkaClient(
            transport,
            codecs,
            address,
            new BrokerClientConfig("new-node", TIMEOUT_MS, TIMEOUT_MS, MAX_RESPONSE_BYTES));
  }

  /** Returns the answer, which never fails and arrives within a few timeouts. */
  CompletableFuture<ControllerAnswer> ask() {
    return client
        .async()
        .send(MetadataCalls.controllers())
        .thenApply(this::onResponse)
        .exceptionallyCompose(this::onFailure);
  }

  private ControllerAnswer onResponse(DescribeCluster.Response response) {
    client.async().tryNextAddress(); // If this answer does not settle it, another controller's may.

    return response.errorCode() == ErrorCode.MISMATCHED_ENDPOINT_TYPE.code()
        ? new ControllerAnswer(
            Kind.REJECTED,
            address + " is a broker's listener. Use the address of a controller listener")
        : new ControllerAnswer(Kind.RAFT, response.clusterId());
  }

  private CompletableFuture<ControllerAnswer> onFailure(Throwable failure) {
    if (!(failure.getCause() instanceof BrokerException cause)) {
      return answer(Kind.SILENT, failure.toString());
    }
    return switch (cause.kind()) {
      case AUTHENTICATION_FAILED -> answer(Kind.REJECTED, cause.getMessage() + CHECK_SECURITY);
      case CONNECTION_REFUSED -> answer(Kind.SILENT, "connection refused");
      case UNSUPPORTED_VERSION -> answer(Kind.RAFT, "");
      default ->
          cause.api() == ApiKey.API_VERSIONS
              ? handshake()
              : answer(Kind.SILENT, String.valueOf(cause.getMessage()));
    };
  }

  private static CompletableFuture<ControllerAnswer> answer(Kind kind, String detail) {
    return CompletableFuture.completedFuture(new ControllerAnswer(kind, detail));
  }

  private CompletableFuture<ControllerAnswer> handshake() {
    CompletableFuture<ControllerAnswer> result = new CompletableFuture<>();
    InetSocketAddress remote = InetSocketAddress.createUnresolved(address.host(), address.port());
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, TIMEOUT_MS)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    transport.security().onConnecting(channel, remote);
                    channel
                        .pipeline()
                        .addLast(new KafkaFrameDecoder(MAX_RESPONSE_BYTES), new Handshake(result));
                  }
                });
    Future<Channel> connect = dialer.connect(bootstrap, remote);
    connect.addListener(done -> {
      if (!done.isSuccess()) {
        result.complete(new ControllerAnswer(Kind.SILENT, done.cause().toString()));
      }
    });
    transport
        .eventLoops()
        .schedule(
            () -> result.complete(new ControllerAnswer(Kind.SILENT, "no response")),
            TIMEOUT_MS,
            TimeUnit.MILLISECONDS);
    var _ = result.thenRun(() -> Dialer.close(connect));
    return result;
  }

  @Override
  public void close() {
    client.close();
  }

  /** Sends the handshake and reads its response. Owned by the connection's event loop. */
  private final class Handshake extends SimpleChannelInboundHandler<ByteBuf> {
    private final CompletableFuture<ControllerAnswer> result;

    Handshake(CompletableFuture<ControllerAnswer> result) {
      this.result = result;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      var hello =
          new ControllerHandshakeRequest(
              ControllerHandshakeRequest.DESCRIBE_QUORUM, new EnsembleIdentity(clusterId, "", ""));
      context.writeAndFlush(ControllerHandshakeRequest.frame(context.alloc(), hello.text()));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
      String text = frame.toString(StandardCharsets.UTF_8);
      if (text.startsWith(ControllerAnswer.NEW_PREFIX)) {
        result.complete(
            new ControllerAnswer(Kind.NEW, text.substring(ControllerAnswer.NEW_PREFIX.length())));
      } else if (text.equals(ControllerHandshakeRequest.ACCEPTED)) {
        result.complete(new ControllerAnswer(Kind.ENSEMBLE, ""));
      } else {
        result.complete(new ControllerAnswer(Kind.REJECTED, text));
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      result.complete(new ControllerAnswer(Kind.SILENT, "closes the connection"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      result.complete(
          cause instanceof SaslLoginException
              ? new ControllerAnswer(
                  Kind.REJECTED,
                  "controller at " + address + ": " + cause.getMessage() + CHECK_SECURITY)
              : new ControllerAnswer(Kind.SILENT, cause.toString()));
    }
  }
}
