package io.castellan.server.zk;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Limits the number of client connections, in total and per IP address. Thread-safe. */
final class ZkConnectionLimits {
  private final int maxPerAddress;
  private final int maxTotal;
  private final ConcurrentHashMap<String, Integer> countByAddress = new ConcurrentHashMap<>();
  private final AtomicInteger totalCount = new AtomicInteger();

  /** Creates the per-address and total connection limits. A limit of 0 means unlimited. */
  ZkConnectionLimits(int maxPerAddress, int maxTotal) {
    this.maxPerAddress = maxPerAddress;
    this.maxTotal = maxTotal;
  }

  /**
   * Counts a new connection against the limits.
   *
   * @return null if the connection is accepted; otherwise the reason for rejecting it, in which
   *     case it is not counted
   */
  @Nullable String tryAcquire(String address) {
    if (totalCount.incrementAndGet() > maxTotal && maxTotal > 0) {
      totalCount.decrementAndGet();
      return "too many connections, the limit is " + maxTotal + " (zookeeper.maxCnxns)";
    }
    int addressCount = countByAddress.merge(address, 1, Integer::sum);
    if (addressCount > maxPerAddress && maxPerAddress > 0) {
      release(address);
      return "too many connections from "
          + address
          + ", the limit is "
          + maxPerAddress
          + " (maxClientCnxns)";
    }
    return null;
  }

  /** Decrements the total and per-address connection counts when an accepted connection closes. */
  void release(String address) {
    totalCount.decrementAndGet();
    countByAddress.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
  }
}
