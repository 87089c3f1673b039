package io.castellan.server.zk.zab;

import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The most recently committed transactions, kept in memory to sync learners with a DIFF (Apache
 * ZooKeeper's committed log). It outlives role changes because a follower may become leader. Owned
 * by the ensemble lane.
 */
public final class CommittedProposalCache {
  private final int maxCount;
  private final long maxBytes;
  private final Deque<LoggedTxn> txns = new ArrayDeque<>();
  private long bytes;
  private long lastAddedZxid;
  private long lastEvictedZxid;

  /**
   * Creates an empty cache.
   *
   * @param maxCount the number of transactions to retain ({@code zookeeper.commitLogCount})
   * @param maxBytes the heap that they may take; the latest one is retained whatever its size
   */
  public CommittedProposalCache(int maxCount, long maxBytes) {
    this.maxCount = maxCount;
    this.maxBytes = maxBytes;
  }

  long maxBytes() {
    return maxBytes;
  }

  /** Appends a transaction. Transactions must be added in zxid order. */
  public void add(LoggedTxn txn) {
    txns.add(txn);
    lastAddedZxid = txn.zxid();
    bytes += HeapSizes.txn(txn.txn());
    while (txns.size() > maxCount || (bytes > maxBytes && txns.size() > 1)) {
      LoggedTxn evicted = txns.remove();
      bytes -= HeapSizes.txn(evicted.txn());
      lastEvictedZxid = evicted.zxid();
    }
  }

  /**
   * Discards all cached transactions. Called when a TRUNC or SNAP sync replaces this server's
   * history.
   */
  public void clear() {
    txns.clear();
    bytes = 0;
    lastAddedZxid = 0;
    lastEvictedZxid = 0;
  }

  /**
   * Returns the last committed zxid. It can be higher than {@code treeZxid}, because committed
   * transactions may wait for a disk operation before they are applied to the data tree.
   */
  long committedZxid(long treeZxid) {
    return Math.max(treeZxid, lastAddedZxid);
  }

  /** Returns whether the cache still holds every committed transaction after {@code zxid}. */
  boolean hasAllAfter(long zxid) {
    return lastEvictedZxid <= zxid;
  }

  boolean isEmpty() {
    return txns.isEmpty();
  }

  /** Returns the zxid of the oldest transaction in this cache. The cache must not be empty. */
  long firstZxid() {
    return txns.element().zxid();
  }

  /** Returns the zxid of the newest transaction in this cache. The cache must not be empty. */
  long lastZxid() {
    return txns.getLast().zxid();
  }

  /** Returns the transactions at or after {@code zxid}, oldest first. */
  List<LoggedTxn> from(long zxid) {
    List<LoggedTxn> later = new ArrayList<>();
    for (LoggedTxn txn : txns) {
      if (txn.zxid() >= zxid) {
        later.add(txn);
      }
    }
    return later;
  }

  /** Returns the highest zxid in this cache that is below {@code zxid}, or -1 if there is none. */
  long lastBefore(long zxid) {
    long last = -1;
    for (LoggedTxn txn : txns) {
      if (txn.zxid() >= zxid) {
        return last;
      }
      last = txn.zxid();
    }
    return last;
  }
}
