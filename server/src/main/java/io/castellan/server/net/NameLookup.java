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
public final class NameLookup extends AddressResolverGroup<InetSocketAddress> {
  /** The resolver shared by the whole process. */
  public static final NameLookup ASIDE = new NameLookup(InetAddress::getAllByName);

  private final Names names;
  private final Executor threads = SlowTasks.names();

  /** A blocking host name lookup. */
  @FunctionalInterface
  interface Names {
    /** Returns at least one address, blocking as long as necessary. */
    InetAddress[] find(String host) throws UnknownHostException;
  }

  NameLookup(Names names) {
    this.names = names;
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

  private <T> void find(String host, Promise<T> promise, Function<List<InetAddress>, T> wanted) {
    try {
      promise.trySuccess(wanted.apply(List.of(names.find(host))));
    } catch (UnknownHostException e) {
      promise.tryFailure(e);
    }
  }
}
