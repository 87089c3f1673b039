package io.castellan.server.ops.client;

import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.util.concurrent.Future;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Sends four-letter words to ZooKeeper servers, with limits on time and size. Thread-safe. */
public final class FourLetterWordClient {
  /** The maximum size of a four-letter word response, in bytes. Longer responses are truncated. */
  public static final int MAX_RESPONSE_BYTES = 1 << 20;

  static final int TIMEOUT_SECONDS = 3;

  private final NettyTransport transport;

  /**
   * A server's response.
   *
   * @param text complete lines only; empty after a failure
   * @param failure why there is no response, or null
   */
  public record Response(String text, boolean truncated, @Nullable String failure) {
    /** Returns a number from the output of {@code mntr}, or null if it has none by that name. */
    public @Nullable Long metric(String name) {
      Matcher line = Pattern.compile("(?m)^" + name + "\\t(\\d{1,18})(\\.0)?$").matcher(text);
      return line.find() ? Long.valueOf(line.group(1)) : null;
    }

    /**
     * Returns whether the server refused the command because it is not in {@code
     * 4lw.commands.whitelist}.
     */
    public boolean isNotWhitelisted() {
      return text.startsWith(" is not executed because", 4);
    }

    /**
     * Returns whether the response says that the ZooKeeper server is running but is not part of a
     * quorum.
     */
    public boolean isNotServing() {
      return text.startsWith("This ZooKeeper instance is not currently serving requests");
    }
  }

  FourLetterWordClient(NettyTransport transport) {
    this.transport = transport;
  }

  /** Sends a command to servers in parallel, and returns a response for each of them. */
  public Map<HostPort, Response> send(String word, Collection<HostPort> servers) {
    Map<HostPort, CompletableFuture<Response>> pending = new LinkedHashMap<>();
    servers.forEach(server -> pending.computeIfAbsent(server, key -> send(word, key)));
    Map<HostPort, Response> responses = new LinkedHashMap<>();
    pending.forEach((server, response) -> responses.put(server, ClusterClient.await(response)));
    return responses;
  }

  private CompletableFuture<Response> send(String word, HostPort server) {
    InetSocketAddress address = InetSocketAddress.createUnresolved(server.host(), server.port());
    Exchange exchange = new Exchange(word);
    EventLoop loop = transport.eventLoops().next();
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(transport.clientChannel())
            .option(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS))
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    transport.security().onConnecting(channel, address);
                    channel.pipeline().addLast(exchange);
                  }
                });
    Future<Channel> connecting = new Dialer().connect(bootstrap, address);
    connecting.addListener(connected -> {
      if (!connected.isSuccess()) {
        exchange.fail(describe(connected.cause()));
      }
    });
    Future<?> timeout =
        loop.schedule(
            () -> exchange.fail("no response within " + TIMEOUT_SECONDS + " s"),
            TIMEOUT_SECONDS,
            TimeUnit.SECONDS);
    return exchange.result.whenComplete((response, failure) -> {
      timeout.cancel(false);
      Dialer.close(connecting);
    });
  }

  private static String describe(Throwable cause) {
    String message = String.valueOf(cause.getMessage());
    if (cause instanceof UnknownHostException) {
      return "unknown host";
    }
    return message.contains("Connection refused") ? "connection refused" : message;
  }

  /**
   * Sends one four-letter word command and collects the response until the ZooKeeper server closes
   * the connection.
   */
  @Sharable // Of the channels that are tried, only one becomes active.
  private static final class Exchange extends SimpleChannelInboundHandler<ByteBuf> {
    private final String word;
    private final CompletableFuture<Response> result = new CompletableFuture<>();
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();

    Exchange(String word) {
      this.word = word;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      context.writeAndFlush(Unpooled.copiedBuffer(word, StandardCharsets.US_ASCII));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      int length = Math.min(bytes.readableBytes(), MAX_RESPONSE_BYTES - received.size());
      received.writeBytes(ByteBufUtil.getBytes(bytes, bytes.readerIndex(), length));
      if (length < bytes.readableBytes() && !result.isDone()) {
        String text = received.toString(StandardCharsets.UTF_8);
        result.complete(new Response(text.substring(0, text.lastIndexOf('\n') + 1), true, null));
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      finish("the server closed the connection without a response");
    }

    /** Apache ZooKeeper may reset the connection after a complete response. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      finish(describe(cause));
    }

    private void finish(String reasonIfEmpty) {
      if (received.size() == 0) {
        fail(reasonIfEmpty);
      } else if (!result.isDone()) {
        result.complete(new Response(received.toString(StandardCharsets.UTF_8), false, null));
      }
    }

    void fail(String reason) {
      result.complete(new Response("", false, reason));
    }
  }
}
