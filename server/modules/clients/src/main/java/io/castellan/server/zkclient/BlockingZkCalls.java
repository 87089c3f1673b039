package io.castellan.server.zkclient;

import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import io.castellan.zk.protocol.KeeperError;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Lets a tool wait for the operations of a {@link ZkClient}. */
public final class BlockingZkCalls {
  private static final int BATCH = 1000;

  private final int timeoutMs;
  private final BiFunction<String, KeeperError, RuntimeException> failure;

  /** Takes what makes the exception for a path's error. A timeout counts as a lost connection. */
  public BlockingZkCalls(int timeoutMs, BiFunction<String, KeeperError, RuntimeException> failure) {
    this.timeoutMs = timeoutMs;
    this.failure = failure;
  }

  /** Returns the servers of a broker's config, with its TLS settings. */
  public static ZkClientConnectionConfig servers(
      ZooKeeperConnect connect, NettyTransport transport) {
    ChannelSecurityInitializer security =
        connect.tls() == null
            ? ChannelSecurityInitializer.NONE
            : TlsContext.open(connect.tls()).clientSecurity();
    return ZkClientConnectionConfig.tcp(
        transport.withSecurity(security),
        connect.servers().stream()
            .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
            .toList());
  }

  /** Pipelines one operation for each path. Returns the results of the paths that exist. */
  public <T> Map<String, T> call(
      Collection<String> paths, BiConsumer<String, Consumer<ZkOperationResult<T>>> operation) {
    Map<String, T> results = new HashMap<>();
    Map<String, CompletableFuture<ZkOperationResult<T>>> inFlight = new LinkedHashMap<>();
    for (Iterator<String> remaining = paths.iterator(); remaining.hasNext(); inFlight.clear()) {
      while (remaining.hasNext() && inFlight.size() < BATCH) {
        String path = remaining.next();
        CompletableFuture<ZkOperationResult<T>> response = new CompletableFuture<>();
        inFlight.put(path, response);
        operation.accept(path, response::complete);
      }
      inFlight.forEach((path, response) -> {
        ZkOperationResult<T> result = await(path, response);
        if (result.isOk()) {
          results.put(path, result.get());
        }
      });
    }
    return results;
  }

  private <T> ZkOperationResult<T> await(
      String path, CompletableFuture<ZkOperationResult<T>> response) {
    ZkOperationResult<T> result =
        response
            .completeOnTimeout(
                new ZkOperationResult<>(KeeperError.CONNECTION_LOSS, null),
                timeoutMs,
                TimeUnit.MILLISECONDS)
            .join();

    if (!result.isOk() && result.error() != KeeperError.NO_NODE) {
      throw failure.apply(path, result.error());
    }
    return result;
  }
}
