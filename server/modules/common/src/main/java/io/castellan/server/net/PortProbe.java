package io.castellan.server.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Tests links with bare TCP connections. They need no credentials, and the peer's kernel accepts
 * them, so a slow process does not look like a broken link. Thread-safe.
 */
public final class PortProbe {
  /** Long enough for TCP to repeat a lost SYN. */
  private static final int CONNECT_TIMEOUT_MS = 1_500;

  /** The limit on a probe, with its DNS lookup and all addresses of the name. */
  public static final int TIMEOUT_MS = 2_000;

  /** Callers within this time share a probe, so that they cannot flood a peer. */
  private static final int SHARE_MS = 250;

  /** What became of a connection. */
  public enum Outcome {
    OPEN,
    REFUSED,
    /** There was no response, no route or no such host. */
    SILENT
  }

  private record Attempt(long startNanos, CompletableFuture<Outcome> outcome) {}

  private final NettyTransport transport;
  private final Map<InetSocketAddress, Attempt> recent = new HashMap<>();

  public PortProbe(NettyTransport transport) {
    this.transport = transport;
  }

  /** Connects to a port, and disconnects. The future never fails. */
  public synchronized CompletableFuture<Outcome> probe(String host, int port) {
    long now = System.nanoTime();
    recent
        .values()
        .removeIf(old -> TimeUnit.NANOSECONDS.toMillis(now - old.startNanos) >= SHARE_MS);
    return recent.computeIfAbsent(
            InetSocketAddress.createUnresolved(host, port),
            address ->
                new Attempt(
                    now,
                    connect(host, port)
                        .completeOnTimeout(Outcome.SILENT, TIMEOUT_MS, TimeUnit.MILLISECONDS)))
        .outcome;
  }

  public CompletableFuture<Boolean> isOpen(String host, int port) {
    return probe(host, port).thenApply(outcome -> outcome == Outcome.OPEN);
  }

  /** Returns the ids of the nodes whose tests fail. */
  public static CompletableFuture<Set<Long>> failing(
      Map<? extends Number, CompletableFuture<Boolean>> tests) {
    return CompletableFuture.allOf(tests.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(done ->
            tests.entrySet().stream()
                .filter(test -> !test.getValue().join())
                .map(test -> test.getKey().longValue())
                .collect(Collectors.toSet()));
  }

  /** Like {@link #probe}, but with a connection of its own, and no limit on the DNS lookup. */
  public CompletableFuture<Outcome> connect(String host, int port) {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {}
                });
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    Future<Channel> connection =
        new Dialer().connect(bootstrap, InetSocketAddress.createUnresolved(host, port));
    Dialer.close(connection);
    connection.addListener(done ->
        outcome.complete(
            done.isSuccess()
                ? Outcome.OPEN
                : Dialer.isRefusal(done.cause()) ? Outcome.REFUSED : Outcome.SILENT));
    return outcome;
  }
}
