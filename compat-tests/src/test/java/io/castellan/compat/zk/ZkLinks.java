package io.castellan.compat.zk;

import io.castellan.compat.harness.BlackholeProxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The proxies between the servers of a {@link ZkEnsemble}. Each opens when it is first needed. */
final class ZkLinks implements AutoCloseable {
  /** The source of a link that all other servers share. */
  static final int ANY = 0;

  private record Link(int from, int to, int port) {}

  private final Map<Link, BlackholeProxy> proxies = new ConcurrentHashMap<>();

  /** Returns the proxy through which one server reaches a port of another. */
  BlackholeProxy proxy(int from, int to, int port) {
    return proxies.computeIfAbsent(new Link(from, to, port), link -> new BlackholeProxy(port));
  }

  /** Cuts the links between these servers and the rest. They can still reach each other. */
  void isolate(List<Integer> ids) {
    proxies.forEach((link, proxy) -> {
      if (ids.contains(link.from) != ids.contains(link.to)) {
        proxy.dropAllTraffic();
      }
    });
  }

  void restore() {
    proxies.values().forEach(BlackholeProxy::restore);
  }

  @Override
  public void close() {
    proxies.values().forEach(BlackholeProxy::close);
  }
}
