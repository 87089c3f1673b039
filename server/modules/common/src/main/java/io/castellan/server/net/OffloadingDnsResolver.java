package io.castellan.server.net;

import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Resolves host names for outgoing connections with the system resolver. Lookups block, so they run
 * on a separate thread pool instead of the event loops. A name is resolved again on every
 * connection attempt. Thread-safe.
 */
public final class OffloadingDnsResolver extends AddressResolverGroup<InetSocketAddress> {
  /** The DNS resolver instance that the whole process shares. */
  public static final OffloadingDnsResolver INSTANCE =
      new OffloadingDnsResolver(InetAddress::getAllByName);

  private final HostResolver resolver;
  private final Executor threads = BlockingTaskThreadPools.dns();

  /** A blocking host name lookup. */
  @FunctionalInterface
  interface HostResolver {
    /**
     * Resolves a host name to one or more addresses. The call blocks until the lookup completes.
     */
    InetAddress[] find(String host) throws UnknownHostException;
  }

  OffloadingDnsResolver(HostResolver resolver) {
    this.resolver = resolver;
  }

  @Override
  protected AddressResolver<InetSocketAddress> newResolver(EventExecutor eventLoop) {
    return new InetNameResolver(eventLoop) {
      @Override
      protected void doResolve(String host, Promise<InetAddress> promise) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        if (literal != null) {
          promise.setSuccess(literal);
        } else {
          threads.execute(() -> find(host, promise, found -> found.get(0)));
        }
      }

      @Override
      protected void doResolveAll(String host, Promise<List<InetAddress>> promise) {
        threads.execute(() -> find(host, promise, found -> found));
      }
    }.asAddressResolver();
  }

  private <T> void find(String host, Promise<T> promise, Function<List<InetAddress>, T> selector) {
    try {
      promise.trySuccess(selector.apply(List.of(resolver.find(host))));
    } catch (UnknownHostException e) {
      promise.tryFailure(e);
    }
  }
}
