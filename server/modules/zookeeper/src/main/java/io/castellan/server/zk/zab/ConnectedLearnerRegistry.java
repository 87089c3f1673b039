package io.castellan.server.zk.zab;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The learners connected to a leader or an observer master. */
public final class ConnectedLearnerRegistry {
  private final Map<Long, ConnectedLearner> byConnection = new LinkedHashMap<>();
  private final ObserverSyncLimits syncLimits;
  private List<Long> followers = List.of();
  private List<Long> observers = List.of();

  ConnectedLearnerRegistry(ObserverSyncLimits syncLimits) {
    this.syncLimits = syncLimits;
  }

  void add(ConnectedLearner learner) {
    byConnection.put(learner.connection, learner);
  }

  @Nullable ConnectedLearner remove(long connection) {
    ConnectedLearner removed = byConnection.remove(connection);
    onChanged();
    return removed;
  }

  @Nullable ConnectedLearner find(long connection) {
    return byConnection.get(connection);
  }

  @Nullable ConnectedLearner findServer(long serverId) {
    for (ConnectedLearner learner : byConnection.values()) {
      if (learner.serverId == serverId) {
        return learner;
      }
    }
    return null;
  }

  /** Returns a copy of the connected learners, so that they can be removed during iteration. */
  Collection<ConnectedLearner> all() {
    return List.copyOf(byConnection.values());
  }

  List<ConnectedLearner> at(ConnectedLearner.Stage stage) {
    return byConnection.values().stream().filter(learner -> learner.stage == stage).toList();
  }

  /**
   * Returns the number of learners that are currently syncing.
   *
   * @param snap true to count SNAP syncs, false to count DIFF and TRUNC syncs
   */
  public int syncing(boolean snap) {
    return (int) syncingLearners(snap).count();
  }

  /**
   * Returns whether the limit on concurrent observer syncs is reached. SNAP syncs have one limit;
   * DIFF and TRUNC syncs share another.
   */
  boolean isAtObserverSyncLimit(LearnerSyncPlan.Kind kind) {
    long syncing =
        syncingLearners(kind == LearnerSyncPlan.Kind.SNAP)
            .filter(learner -> learner.observer)
            .count();
    return syncing >= syncLimits.limitFor(kind);
  }

  private Stream<ConnectedLearner> syncingLearners(boolean snap) {
    return at(ConnectedLearner.Stage.SYNCING).stream()
        .filter(learner -> (learner.syncKind == LearnerSyncPlan.Kind.SNAP) == snap);
  }

  List<Long> connections(ConnectedLearner.Stage stage) {
    return at(stage).stream().map(learner -> learner.connection).toList();
  }

  /**
   * Returns the connections of the followers, to which PROPOSAL and COMMIT messages are broadcast.
   */
  List<Long> followers() {
    return followers;
  }

  /** Returns the connections that receive INFORM. */
  List<Long> observers() {
    return observers;
  }

  /**
   * Rebuilds the lists of follower and observer connections that receive broadcasts. Called after a
   * learner starts syncing or is removed.
   */
  void onChanged() {
    followers = forwardingConnections(false);
    observers = forwardingConnections(true);
  }

  private List<Long> forwardingConnections(boolean observer) {
    List<Long> connections = new ArrayList<>();
    for (ConnectedLearner learner : byConnection.values()) {
      if (learner.observer == observer
          && learner.stage.compareTo(ConnectedLearner.Stage.SYNCING) >= 0) {
        connections.add(learner.connection);
      }
    }
    return List.copyOf(connections);
  }

  /** Returns the IDs of synced learners that were heard from at or after {@code sinceMs}. */
  public Set<Long> syncedIds(long sinceMs) {
    Set<Long> ids = new HashSet<>();
    for (ConnectedLearner learner : byConnection.values()) {
      if (learner.stage == ConnectedLearner.Stage.SYNCED && learner.lastHeardMs >= sinceMs) {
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

  /** Returns when a connected learner last sent a packet, on the monotonic clock. */
  public long lastHeardMs(long connection) {
    return Objects.requireNonNull(byConnection.get(connection)).lastHeardMs;
  }

  public int count() {
    return byConnection.size();
  }

  /** Returns the number of followers that have acknowledged NEWLEADER. */
  public int syncedFollowers() {
    return (int)
        byConnection.values().stream()
            .filter(learner -> !learner.observer && learner.stage == ConnectedLearner.Stage.SYNCED)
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
    for (ConnectedLearner learner : at(ConnectedLearner.Stage.SYNCED)) {
      if (learner.observer) {
        visitor.learner(learner.connection, learner.serverId);
      }
    }
  }

  /** Returns the number of observers that have acknowledged NEWLEADER. */
  public int syncedObservers() {
    return (int)
        byConnection.values().stream()
            .filter(learner -> learner.observer && learner.stage == ConnectedLearner.Stage.SYNCED)
            .count();
  }
}
