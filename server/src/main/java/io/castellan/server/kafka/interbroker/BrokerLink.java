package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.net.KafkaFrameEncoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.net.NameLookup;
import io.castellan.server.net.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client for one other broker. It connects when there is a request to send and reconnects for
 * later requests after a disconnect. Responses arrive in request order. Any thread may send;
 * everything else runs on the client's event loop.
 */
public final class BrokerLink implements AutoCloseable {
  private final EventLoop loop;
  private final Transport transport;
  private final Codecs codecs;
  private final String host;
  private final int port;
  private final LinkSettings settings;
  private final ArrayDeque<PendingRequest<?, ?>> unsent = new ArrayDeque<>();
  private @Nullable LinkConnection connection;
  private Runnable onBroken = () -> {};
  private boolean dialling;
  private boolean closed;

  /**
   * Creates an unconnected client.
   *
   * @param transport the transport that owns the event loop
   * @param host resolved at every connection attempt, so that a broker's address may change
   */
  public BrokerLink(
      EventLoop loop,
      Transport transport,
      Codecs codecs,
      String host,
      int port,
      LinkSettings settings) {
    this.loop = loop;
    this.transport = transport;
    this.codecs = codecs;
    this.host = host;
    this.port = port;
    this.settings = settings;
  }

  /**
   * Sends a request.
   *
   * @param version the API version, which the other broker must support
   * @param callback receives the response or the failure
   */
  public <Q extends Record, R extends Record> void send(
      ApiKey api, int version, Q request, Class<R> answerType, Reply<R> reply) {
    @SuppressWarnings("unchecked") // A record's class is final.
    Class<Q> requestType = (Class<Q>) request.getClass();
    PendingRequest<Q, R> pending =
        new PendingRequest<>(
            api, version, request, requestType, answerType, reply, System.nanoTime());
    loop.execute(() -> onSend(pending));
  }

  /**
   * Sets a listener that runs on the event loop whenever a connection ends while the client is
   * open. This includes the planned close before SASL session expiry, because the other broker
   * could restart unnoticed before the next connection.
   */
  public void onBroken(Runnable listener) {
    loop.execute(() -> onBroken = listener);
  }

  /** Returns the other broker's address for log lines. */
  public String peer() {
    return host + ":" + port;
  }

  /** Closes the connection and fails all outstanding requests. */
  @Override
  public void close() {
    loop.execute(
        () -> {
          closed = true;
          LinkConnection open = connection;
          if (open != null) {
            open.close("client was closed");
          }
          failUnsent("client was closed");
        });
  }

  private void onSend(PendingRequest<?, ?> pending) {
    LinkConnection open = connection;
    if (closed) {
      pending.reply().onFailure(said("client was closed"));
    } else if (open != null && !open.isRetired()) {
      open.send(pending);
    } else {
      unsent.add(pending);
      dial();
    }
  }

  private void dial() {
    if (dialling || connection != null) {
      return; // A draining connection must close first, to keep requests in order.
    }
    dialling = true;
    InetSocketAddress address = InetSocketAddress.createUnresolved(host, port);
    new Bootstrap()
        .group(loop)
        .channel(transport.clientChannel())
        .resolver(NameLookup.ASIDE)
        .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, settings.connectTimeoutMs())
        .handler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                transport.security().onDialing(channel, address);
                channel
                    .pipeline()
                    .addLast(new KafkaFrameDecoder(settings.maxAnswerBytes()))
                    .addLast(new KafkaFrameEncoder())
                    .addLast(new LinkConnection(BrokerLink.this, codecs, settings));
              }
            })
        .connect(address)
        .addListener((ChannelFuture connected) -> onDialled(connected));
  }

  private void onDialled(ChannelFuture connected) {
    dialling = false;
    if (!connected.isSuccess()) {
      String reason = "cannot be reached: " + connected.cause().getMessage();
      if (isRefusal(connected.cause())) {
        failUnsent(pending -> pending.reply().onRefused(said(reason)));
      } else {
        failUnsent(reason);
      }
      return;
    }
    if (closed) {
      connected.channel().close();
      return;
    }
    LinkConnection opened = connected.channel().pipeline().get(LinkConnection.class);
    if (opened == null) {
      failUnsent("closed the connection immediately");
      return;
    }
    connection = opened;
    PendingRequest<?, ?> pending;
    while ((pending = unsent.poll()) != null) {
      opened.send(pending);
    }
  }

  /** Handles the end of a connection, which fails its own in-flight requests. */
  void onClosed(LinkConnection ended) {
    if (connection == ended) {
      connection = null;
      if (!closed) {
        onBroken.run();
      }
      if (!closed && ended.isRetired()) {
        dial(); // Reconnect now, so that the next request does not wait for authentication.
      }
    }
  }

  /**
   * Returns whether the connection was refused. A timeout does not count, because the host or
   * network may be at fault.
   */
  private static boolean isRefusal(Throwable cause) {
    return cause instanceof ConnectException
        && !(cause instanceof ConnectTimeoutException)
        && String.valueOf(cause.getMessage()).contains("refused");
  }

  private void failUnsent(String reason) {
    failUnsent(pending -> pending.reply().onFailure(said(reason)));
  }

  private void failUnsent(Consumer<PendingRequest<?, ?>> failure) {
    PendingRequest<?, ?> pending;
    while ((pending = unsent.poll()) != null) {
      failure.accept(pending);
    }
  }

  /** Prefixes a failure reason with the other broker's address. */
  String said(String reason) {
    return "broker at " + peer() + ": " + reason;
  }
}
