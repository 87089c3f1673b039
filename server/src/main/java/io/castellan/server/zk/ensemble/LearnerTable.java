package io.castellan.server.zk.ensemble;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The learners connected to a leader or an observer master. */
public final class LearnerTable {
  private final Map<Long, Learner> byConnection = new LinkedHashMap<>();
  private List<Long> followers = List.of();
  private List<Long> observers = List.of();

  void add(Learner learner) {
    byConnection.put(learner.connection, learner);
  }

  @Nullable Learner remove(long connection) {
    Learner removed = byConnection.remove(connection);
    onChanged();
    return removed;
  }

  @Nullable Learner find(long connection) {
    return byConnection.get(connection);
  }

  @Nullable Learner findServer(long serverId) {
    for (Learner learner : byConnection.values()) {
      if (learner.serverId == serverId) {
        return learner;
      }
    }
    return null;
  }

  /** Returns a copy, so that learners can be removed during iteration. */
  Collection<Learner> all() {
    return List.copyOf(byConnection.values());
  }

  List<Learner> at(Learner.Stage stage) {
    return byConnection.values().stream().filter(learner -> learner.stage == stage).toList();
  }

  /**
   * Returns the number of learners that are currently syncing.
   *
   * @param wholeState true to count SNAP syncs, false to count DIFF and TRUNC syncs
   */
  public int syncing(boolean wholeState) {
    return (int) syncingSo(wholeState).count();
  }

  /**
   * Returns the number of observer syncs in progress in the same category (SNAP or not) as {@code
   * kind}.
   */
  int observersSyncing(SyncPlan.Kind kind) {
    return (int) syncingSo(kind == SyncPlan.Kind.SNAP).filter(learner -> learner.observer).count();
  }

  private Stream<Learner> syncingSo(boolean wholeState) {
    return at(Learner.Stage.SYNCING).stream()
        .filter(learner -> (learner.syncedBy == SyncPlan.Kind.SNAP) == wholeState);
  }

  List<Long> connections(Learner.Stage stage) {
    return at(stage).stream().map(learner -> learner.connection).toList();
  }

  /** Returns the connections that receive PROPOSAL and COMMIT. */
  List<Long> followers() {
    return followers;
  }

  /** Returns the connections that receive INFORM. */
  List<Long> observers() {
    return observers;
  }

  /** Rebuilds the connection lists after a learner starts syncing or is removed. */
  void onChanged() {
    followers = hearing(false);
    observers = hearing(true);
  }

  private List<Long> hearing(boolean observer) {
    List<Long> connections = new ArrayList<>();
    for (Learner learner : byConnection.values()) {
      if (learner.observer == observer && learner.stage.compareTo(Learner.Stage.SYNCING) >= 0) {
        connections.add(learner.connection);
      }
    }
    return List.copyOf(connections);
  }

  /** Returns the IDs of synced learners that were heard from at or after {@code sinceMs}. */
  Set<Long> syncedIds(long sinceMs) {
    Set<Long> ids = new HashSet<>();
    for (Learner learner : byConnection.values()) {
      if (learner.stage == Learner.Stage.SYNCED && learner.heardMs >= sinceMs) {
        ids.add(learner.serverId);
      }
    }
    return ids;
  }

  /** Returns the IDs of all connected learners. */
  Set<Long> serverIds() {
    Set<Long> ids = new HashSet<>();
    byConnection.values().forEach(learner -> ids.add(learner.serverId));
    return ids;
  }

  public int count() {
    return byConnection.size();
  }

  /** Returns the number of followers that have acknowledged NEWLEADER. */
  public int syncedFollowers() {
    return (int)
        byConnection.values().stream()
            .filter(learner -> !learner.observer && learner.stage == Learner.Stage.SYNCED)
            .count();
  }

  /** Callback for iterating over learners. */
  @FunctionalInterface
  public interface Visitor {
    /** Visits one learner. */
    void learner(long connection, long serverId);
  }

  public void forEach(Visitor visitor) {
    byConnection.forEach((connection, learner) -> visitor.learner(connection, learner.serverId));
  }

  public void forEachSyncedObserver(Visitor visitor) {
    for (Learner learner : at(Learner.Stage.SYNCED)) {
      if (learner.observer) {
        visitor.learner(learner.connection, learner.serverId);
      }
    }
  }

  /** Returns the number of observers that have acknowledged NEWLEADER. */
  public int syncedObservers() {
    return (int)
        byConnection.values().stream()
            .filter(learner -> learner.observer && learner.stage == Learner.Stage.SYNCED)
            .count();
  }
}
