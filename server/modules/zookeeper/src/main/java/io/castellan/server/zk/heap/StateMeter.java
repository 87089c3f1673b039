package io.castellan.server.zk.heap;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.zk.session.SessionTracker;
import io.castellan.server.zk.tree.HeapSizes;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.server.zk.tree.WatchedPaths;
import io.castellan.server.zk.tree.ZnodeTree;

/**
 * Reports the size of one server's state to the budget, and admits the state that each server
 * decides on itself: sessions and watches. Owned by the ensemble lane.
 */
public final class StateMeter implements AutoCloseable {
  /** A connection with fewer bytes of watches, about a hundred, is not flooding. */
  private static final int FEW_WATCHES_BYTES = 20 << 10;

  private final StateBudget budget;
  private final ZnodeTree tree;
  private final SessionTracker sessions;
  private final WatchManager watches;
  private final StateBudget.Account znodeAccount;
  private final StateBudget.Account ephemeralAccount;
  private final StateBudget.Account watchAccount;
  private final StateBudget.Account sessionAccount;
  private final StateGate watchGate;
  private long identityBytes;

  public StateMeter(
      StateBudget budget, ZnodeTree tree, SessionTracker sessions, WatchManager watches) {
    this.budget = budget;
    this.tree = tree;
    this.sessions = sessions;
    this.watches = watches;
    this.znodeAccount = budget.open(StateKind.ZNODES);
    this.ephemeralAccount = budget.open(StateKind.EPHEMERAL_ZNODES);
    this.watchAccount = budget.open(StateKind.WATCHES);
    this.sessionAccount = budget.open(StateKind.SESSIONS);
    this.watchGate = new StateGate(budget, StateKind.WATCHES);
    update();
  }

  public StateBudget budget() {
    return budget;
  }

  /** Brings the accounts up to date. */
  public void update() {
    long ephemeralBytes = tree.image().ephemeralBytes();
    znodeAccount.set(tree.heapBytes() - ephemeralBytes + excessHeldBytes());
    ephemeralAccount.set(ephemeralBytes);
    watchAccount.set(watches.heapBytes());
    sessionAccount.set(
        (long) HeapSizes.SESSION * Math.max(sessions.count(), tree.sessions().size())
            + identityBytes);
  }

  /**
   * Returns the heap of older tree versions that counts against the budget. The heap outside the
   * budget has room for some, so that an ordinary snapshot causes no refusal.
   */
  public long excessHeldBytes() {
    return Math.max(0, tree.heldBytes() - budget.limit() / 4);
  }

  public boolean admitsSession() {
    update();
    return sessionAccount.admitsNew(HeapSizes.SESSION);
  }

  /** Counts a change in the identities of a connection, and returns whether there was room. */
  public boolean addIdentityBytes(long bytes) {
    update();
    identityBytes += bytes;
    return sessionAccount.admitsGrowth(bytes);
  }

  /**
   * Returns whether a connection may add a watch to those that it has.
   *
   * @param restored whether the client had the watch before it reconnected
   */
  public boolean admitsWatch(WatchedPaths watched, String path, boolean restored) {
    update();
    long bytes = HeapSizes.watch(path);
    boolean existing = restored || watched.heapBytes() + bytes <= FEW_WATCHES_BYTES;
    return watchGate.admits(
        watches.heapBytes(),
        watches.heapBytes() + bytes,
        () ->
            Priority.isKafkaPath(path)
                ? Priority.KAFKA
                : existing ? Priority.EXISTING : Priority.NEW);
  }

  @Override
  public void close() {
    znodeAccount.close();
    ephemeralAccount.close();
    watchAccount.close();
    sessionAccount.close();
  }
}
