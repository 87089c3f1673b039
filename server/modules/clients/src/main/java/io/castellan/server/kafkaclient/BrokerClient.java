package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.net.KafkaFrameEncoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.BrokerException.Kind;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client for one broker. It connects when there is a request to send and reconnects for later
 * requests after a disconnect. Responses arrive in request order. Any thread may send; everything
 * else runs on the client's event loop.
 */
public final class BrokerClient implements KafkaSender {
  /** Finds the broker at every connection attempt, so that its address may change. */
  public interface Locator {
    HostPort locate() throws IOException;
  }

  private record Waiter(
      Consumer<BrokerApiVersions> onVersions, Consumer<BrokerException> onFailure) {}

  private final EventLoop loop;
  private final NettyTransport transport;
  private final Codecs codecs;
  private final Locator locator;
  private final BrokerClientConfig config;
  private final ArrayDeque<PendingBrokerRequest<?>> unsent = new ArrayDeque<>();
  private final Dialer dialer = new Dialer();
  private @Nullable BrokerClientConnection connection;
  private Runnable disconnectListener = () -> {};
  private volatile @Nullable ClientTraffic traffic;
  private boolean connecting;
  private int timedOutAttempts;
  private boolean closed;
  private String host = "";
  private volatile String peer = "an unknown address";

  /** What waits for the ApiVersions response, in order. */
  private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

  /** Forgotten at each disconnect, because the broker may come back as another release. */
  private @Nullable BrokerApiVersions versions;

  private @Nullable KafkaCall<?, ?> greeting;

  /**
   * Creates an unconnected client.
   *
   * @param transport the transport that owns the event loop
   * @param host resolved at every connection attempt, so that a broker's address may change
   */
  public BrokerClient(
      EventLoop loop,
      NettyTransport transport,
      Codecs codecs,
      String host,
      int port,
      BrokerClientConfig config) {
    this(loop, transport, codecs, () -> new HostPort(host, port), config);
    peer = host + ":" + port;
  }

  /** Creates an unconnected client that follows its broker to a new address. */
  public BrokerClient(
      EventLoop loop,
      NettyTransport transport,
      Codecs codecs,
      Locator locator,
      BrokerClientConfig config) {
    this.loop = loop;
    this.transport = transport;
    this.codecs = codecs;
    this.locator = locator;
    this.config = config;
  }

  /** Sends a call in the highest version that both sides support, after all earlier calls. */
  @Override
  public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
    return sendTyped(call);
  }

  /**
   * Sends a request in a given version, which the broker must support. One of the callbacks runs,
   * once, on the event loop.
   *
   * @param onResponse record batches in the response are valid only until it returns
   */
  public <R extends Record> void send(
      ApiKey api,
      int version,
      Record request,
      Class<R> responseType,
      Consumer<R> onResponse,
      Consumer<BrokerException> onFailure) {
    var pending =
        new PendingBrokerRequest<>(
            api, version, request, responseType, onResponse, onFailure, System.nanoTime());
    loop.execute(() -> onSend(pending));
  }

  private <R extends Record, T> CompletableFuture<T> sendTyped(KafkaCall<R, T> call) {
    CompletableFuture<R> response = new CompletableFuture<>();
    // Attached before the request is sent, so that it runs while the response's buffer is valid.
    CompletableFuture<T> result = response.thenApply(call.convert());
    try {
      negotiate(known -> submit(known, call, response), response::completeExceptionally);
    } catch (RejectedExecutionException e) {
      response.completeExceptionally(
          new BrokerException(
              Kind.NO_RESPONSE, call.api(), withBrokerAddress("client is shutting down")));
    }
    return result;
  }

  private <R extends Record> void submit(
      BrokerApiVersions known, KafkaCall<R, ?> call, CompletableFuture<R> response) {
    ApiKey api = call.api();
    int version = known.choose(call);
    if (version < 0) {
      response.completeExceptionally(
          new BrokerException(
              Kind.UNSUPPORTED_VERSION, api, withBrokerAddress("does not support " + api)));
      return;
    }
    try {
      onSend(
          new PendingBrokerRequest<>(
              api,
              version,
              call.request().apply(version),
              call.responseType(),
              response::complete,
              response::completeExceptionally,
              System.nanoTime()));
    } catch (RuntimeException e) {
      response.completeExceptionally(e);
    }
  }

  /** Like {@link #fetchVersions}, but asks only once on each connection. */
  public void negotiate(
      Consumer<BrokerApiVersions> onVersions, Consumer<BrokerException> onFailure) {
    loop.execute(() -> {
      closeIfSuspect();
      if (versions != null) {
        onVersions.accept(versions);
        return;
      }
      waiters.add(new Waiter(onVersions, onFailure));
      if (waiters.size() == 1) {
        fetchVersions(this::onNegotiated, this::failWaiters);
      }
    });
  }

  /**
   * Sends ApiVersions in version 0, which every broker accepts. The callbacks run on the event
   * loop.
   */
  public void fetchVersions(
      Consumer<BrokerApiVersions> onVersions, Consumer<BrokerException> onFailure) {
    send(
        ApiKey.API_VERSIONS,
        0,
        new ApiVersions.Request("", "", null, -1),
        ApiVersions.Response.class,
        response -> onVersions.accept(new BrokerApiVersions(response.apiKeys())),
        onFailure);
  }

  private void onNegotiated(BrokerApiVersions known) {
    versions = known;
    if (greeting != null) {
      submit(known, greeting, new CompletableFuture<>());
    }
    while (!waiters.isEmpty()) {
      waiters.remove().onVersions.accept(known);
    }
  }

  private void failWaiters(BrokerException failure) {
    while (!waiters.isEmpty()) {
      waiters.remove().onFailure.accept(failure);
    }
  }

  /** Sets a call that goes first on each connection that supports it. Its result is ignored. */
  void setGreeting(KafkaCall<?, ?> call) {
    loop.execute(() -> greeting = call);
  }

  /**
   * Sets a listener that runs on the event loop whenever the connection closes, except after {@link
   * #close}.
   */
  public void setDisconnectListener(Runnable listener) {
    loop.execute(() -> disconnectListener = listener);
  }

  /** Disconnects if the host name has other addresses, so that the next request goes to one. */
  public void tryNextAddress() {
    loop.execute(() -> {
      if (connection != null && dialer.hasAlternatives()) {
        connection.close("trying its next address");
      }
    });
  }

  /** Returns the broker's address for log lines. */
  public String peer() {
    return peer;
  }

  /** Counts the traffic of the connections that are opened from now on. Returns this client. */
  public BrokerClient countingInto(ClientTraffic counts) {
    traffic = counts;
    return this;
  }

  /** Closes the connection and fails all outstanding requests. */
  @Override
  public void close() {
    if (loop.isShuttingDown()) {
      return; // The loop closes its channels.
    }
    loop.execute(() -> {
      closed = true;
      BrokerClientConnection current = connection;
      if (current != null) {
        current.close("client was closed");
      }
      failUnsent("client was closed");
    });
  }

  /** Returns the host of the present connection. */
  String host() {
    return host;
  }

  private void closeIfSuspect() {
    if (connection != null) {
      connection.closeIfSuspect();
    }
  }

  private void onSend(PendingBrokerRequest<?> pending) {
    closeIfSuspect();
    BrokerClientConnection current = connection;
    if (current != null) {
      current.renewIfDue();
    }
    if (closed) {
      pending.fail(Kind.NO_RESPONSE, withBrokerAddress("client was closed"));
    } else if (current != null && !current.isRenewing()) {
      current.send(pending);
    } else {
      unsent.add(pending);
      connect();
    }
  }

  private void connect() {
    if (connecting || connection != null) {
      // Do not open a second connection while one exists or is being opened. Requests sent over two
      // connections could be reordered.
      return;
    }
    HostPort broker;
    try {
      broker = locator.locate();
    } catch (IOException e) {
      failUnsent(Kind.NO_RESPONSE, String.valueOf(e.getMessage()));
      return;
    }
    host = broker.host();
    peer = host + ":" + broker.port();
    connecting = true;
    InetSocketAddress address = InetSocketAddress.createUnresolved(broker.host(), broker.port());
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(transport.clientChannel())
            .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(
                ChannelOption.CONNECT_TIMEOUT_MILLIS, config.timeouts().connectMs(timedOutAttempts))
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    transport.security().onConnecting(channel, address);
                    channel
                        .pipeline()
                        .addLast(new KafkaFrameDecoder(config.maxResponseBytes()))
                        .addLast(new KafkaFrameEncoder())
                        .addLast(
                            new BrokerClientConnection(BrokerClient.this, codecs, config, traffic));
                  }
                });
    dialer
        .connect(bootstrap, address)
        .addListener((Future<Channel> connected) -> onConnectCompleted(connected));
  }

  private void onConnectCompleted(Future<Channel> connected) {
    connecting = false;
    timedOutAttempts =
        connected.cause() instanceof ConnectTimeoutException ? timedOutAttempts + 1 : 0;
    if (!connected.isSuccess()) {
      failUnsent(
          Dialer.isRefusal(connected.cause()) ? Kind.CONNECTION_REFUSED : Kind.UNREACHABLE,
          withBrokerAddress("cannot be reached: " + connected.cause().getMessage()));
      return;
    }
    if (closed) {
      connected.getNow().close();
      return;
    }
    BrokerClientConnection opened = connected.getNow().pipeline().get(BrokerClientConnection.class);
    if (opened == null) {
      failUnsent("closed the connection immediately");
      return;
    }
    connection = opened;
    sendUnsent(opened);
  }

  /** Sends the requests that have waited for a connection or its SASL session. */
  void sendUnsent(BrokerClientConnection opened) {
    PendingBrokerRequest<?> pending;
    while ((pending = unsent.poll()) != null) {
      opened.send(pending);
    }
  }

  /**
   * Handles a closed connection. The connection itself fails the requests that were in flight on
   * it.
   */
  void onClosed(BrokerClientConnection closedConnection) {
    if (connection == closedConnection) {
      connection = null;
      versions = null;
      if (!closed) {
        disconnectListener.run();
      }
      if (!closed && closedConnection.isRenewing()) {
        // The waiting requests get a new connection. A broker refuses to renew a session for
        // another principal, which each session of an AWS role may be.
        connect();
      }
    }
  }

  private void failUnsent(String reason) {
    failUnsent(Kind.NO_RESPONSE, withBrokerAddress(reason));
  }

  private void failUnsent(Kind kind, String message) {
    PendingBrokerRequest<?> pending;
    while ((pending = unsent.poll()) != null) {
      pending.fail(kind, message);
    }
  }

  /** Prefixes a failure reason with the broker's address. */
  String withBrokerAddress(String reason) {
    return "broker at " + peer() + ": " + reason;
  }
}
