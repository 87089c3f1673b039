package io.castellan.server.zk;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Limits the number of client connections, in total and per IP address. Thread-safe. */
final class ConnectionLimits {
  private final int maxPerAddress;
  private final int max;
  private final ConcurrentHashMap<String, Integer> byAddress = new ConcurrentHashMap<>();
  private final AtomicInteger all = new AtomicInteger();

  /** Creates the limits. A limit of 0 means unlimited. */
  ConnectionLimits(int maxPerAddress, int max) {
    this.maxPerAddress = maxPerAddress;
    this.max = max;
  }

  /**
   * Counts a new connection against the limits.
   *
   * @return null if the connection is accepted; otherwise the reason for rejecting it, in which
   *     case it is not counted
   */
  @Nullable String enter(String address) {
    if (all.incrementAndGet() > max && max > 0) {
      all.decrementAndGet();
      return "too many connections, the limit is " + max + " (zookeeper.maxCnxns)";
    }
    int here = byAddress.merge(address, 1, Integer::sum);
    if (here > maxPerAddress && maxPerAddress > 0) {
      leave(address);
      return "too many connections from "
          + address
          + ", the limit is "
          + maxPerAddress
          + " (maxClientCnxns)";
    }
    return null;
  }

  /** Releases the slot of an accepted connection that has closed. */
  void leave(String address) {
    all.decrementAndGet();
    byAddress.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
  }

  int count() {
    return all.get();
  }
}
