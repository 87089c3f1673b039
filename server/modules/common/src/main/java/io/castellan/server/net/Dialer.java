package io.castellan.server.net;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Opens an outgoing connection to whichever address of a host name accepts it. The name is resolved
 * again for every connection, and not on an event loop, because lookups block.
 *
 * <p>A dialer that is used again starts after the address that it last connected to, since a server
 * may accept connections and still be of no use. Addresses of another family than the first come
 * last in any case: ACLs and quotas would see such a connection as another client's. Thread-safe.
 */
public final class Dialer {
  private static final int DEFAULT_TIMEOUT_MS = 30_000;
  private static final int MIN_SHARE_MS = 1_000;

  private final HostResolver resolver;
  private volatile @Nullable InetAddress previous;
  private volatile boolean hasAlternatives;

  /** A blocking host name lookup. */
  @FunctionalInterface
  interface HostResolver {
    InetAddress[] find(String host) throws UnknownHostException;
  }

  public Dialer() {
    this(InetAddress::getAllByName);
  }

  Dialer(HostResolver resolver) {
    this.resolver = resolver;
  }

  /**
   * Connects. The bootstrap's handler is added to one channel for each attempt, and the addresses
   * share its connect timeout.
   *
   * @return a future that completes on the channel's event loop. It fails with a refusal only if no
   *     address was silent, because callers take a refusal for the death of a process.
   */
  public Future<Channel> connect(Bootstrap bootstrap, SocketAddress address) {
    EventLoop loop = bootstrap.config().group().next();
    Attempts attempts = new Attempts(bootstrap.clone(loop).disableResolver(), newPromise(loop));
    if (address instanceof InetSocketAddress named && named.isUnresolved()) {
      InetAddress literal = NetUtil.createInetAddressFromIpAddressString(named.getHostString());
      if (literal == null) {
        BlockingTaskThreadPools.dns().execute(() -> attempts.resolve(named));
      } else {
        attempts.connect(new InetSocketAddress(literal, named.getPort()));
      }
    } else {
      attempts.connect(address);
    }
    return attempts.result;
  }

  /**
   * A lookup can outlast the event loop. The promise then still wakes the threads that wait for it,
   * and drops its listeners, for which Netty would log an error.
   */
  private static Promise<Channel> newPromise(EventLoop loop) {
    return new DefaultPromise<>(loop) {
      @Override
      protected EventExecutor executor() {
        return loop.isShutdown() ? new DefaultEventExecutor((Executor) dropped -> {}) : loop;
      }
    };
  }

  /** Returns whether the next connection would start with another address. */
  public boolean hasAlternatives() {
    return hasAlternatives;
  }

  /** Closes a connection as soon as it is open. */
  public static void close(Future<Channel> connection) {
    connection.addListener(done -> {
      if (done.isSuccess()) {
        connection.getNow().close();
      }
    });
  }

  /** Opens a blocking socket without a proxy. Each address gets the whole timeout; 0 is none. */
  public static Socket socket(String host, int port, int timeoutMs) throws IOException {
    return new Dialer().open(host, port, timeoutMs);
  }

  Socket open(String host, int port, int timeoutMs) throws IOException {
    IOException first = null;
    for (InetAddress address : resolver.find(host)) {
      Socket socket = new Socket(Proxy.NO_PROXY);
      try {
        socket.connect(new InetSocketAddress(address, port), timeoutMs);
        return socket;
      } catch (IOException e) {
        socket.close();
        first = first == null ? e : first;
      }
    }
    throw Objects.requireNonNull(first);
  }

  /**
   * Returns whether a connection was refused. A timeout does not count, because the host or network
   * may be at fault.
   */
  public static boolean isRefusal(Throwable cause) {
    return cause instanceof ConnectException
        && !(cause instanceof ConnectTimeoutException)
        && String.valueOf(cause.getMessage()).contains("refused");
  }

  /** The attempts at one connection, which run one after the other. */
  private final class Attempts {
    private final Bootstrap bootstrap;
    private final Promise<Channel> result;
    private final Queue<SocketAddress> untried = new ArrayDeque<>();
    private int ofOtherFamily;
    private @Nullable Throwable failure;

    Attempts(Bootstrap bootstrap, Promise<Channel> result) {
      this.bootstrap = bootstrap;
      this.result = result;
    }

    void resolve(InetSocketAddress name) {
      List<InetAddress> found;
      try {
        found = new ArrayList<>(List.of(resolver.find(name.getHostString())));
      } catch (UnknownHostException e) {
        result.tryFailure(e);
        return;
      }
      Class<?> family = found.get(0).getClass();
      found.sort(Comparator.comparing(address -> !family.isInstance(address)));
      List<InetAddress> preferred =
          found.subList(0, (int) found.stream().filter(family::isInstance).count());
      Collections.rotate(preferred, -1 - preferred.indexOf(previous));
      hasAlternatives = preferred.size() > 1;
      ofOtherFamily = found.size() - preferred.size();
      found.forEach(address -> untried.add(new InetSocketAddress(address, name.getPort())));
      int timeoutMs =
          (int)
              bootstrap
                  .config()
                  .options()
                  .getOrDefault(ChannelOption.CONNECT_TIMEOUT_MILLIS, DEFAULT_TIMEOUT_MS);
      bootstrap.option(
          ChannelOption.CONNECT_TIMEOUT_MILLIS,
          Math.min(timeoutMs, Math.max(MIN_SHARE_MS, timeoutMs / found.size())));
      connect(untried.remove());
    }

    void connect(SocketAddress address) {
      bootstrap
          .connect(address)
          .addListener((ChannelFuture attempt) -> {
            if (attempt.isSuccess()) {
              previous = address instanceof InetSocketAddress inet ? inet.getAddress() : null;
              result.setSuccess(attempt.channel());
            } else {
              onFailure(attempt.cause());
            }
          });
    }

    private void onFailure(Throwable cause) {
      // That this machine has no route for the other family says nothing about the server.
      boolean counts = untried.size() >= ofOtherFamily || cause instanceof ConnectTimeoutException;
      if (failure == null || (counts && isRefusal(failure))) {
        failure = cause;
      }
      if (untried.isEmpty() || bootstrap.config().group().isShuttingDown()) {
        result.tryFailure(failure);
      } else {
        connect(untried.remove());
      }
    }
  }
}
