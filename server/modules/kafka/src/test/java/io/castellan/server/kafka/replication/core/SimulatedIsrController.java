package io.castellan.server.kafka.replication.core;

import java.util.ArrayList;
import java.util.List;

/** A model of the controller and the partition state znode: the leader and the ISR. */
final class SimulatedIsrController {
  record State(
      int leader, int leaderEpoch, int version, List<Integer> isr, List<Integer> replicas) {}

  private State state;

  SimulatedIsrController(List<Integer> replicas) {
    state = new State(replicas.get(0), 0, 0, replicas, replicas);
  }

  State state() {
    return state;
  }

  /** Handles a broker that has failed or whose session has expired. */
  void onBrokerDown(int broker, List<Integer> live) {
    List<Integer> isr = new ArrayList<>(state.isr());
    if (isr.size() > 1) {
      isr.remove(/* element */ (Integer) broker);
    }
    int leader = state.leader();
    if (leader == broker || leader == -1) {
      leader = isr.stream().filter(live::contains).findFirst().orElse(-1);
    }
    updateState(leader, isr);
  }

  void onBrokerUp(List<Integer> live) {
    int leader = state.leader();
    if (leader == -1) {
      leader = state.isr().stream().filter(live::contains).findFirst().orElse(-1);
    }
    updateState(leader, state.isr());
  }

  /** Elects another ISR member as leader. */
  void elect(int leader) {
    updateState(leader, state.isr());
  }

  private void updateState(int leader, List<Integer> isr) {
    state =
        new State(
            leader,
            state.leaderEpoch() + 1,
            state.version() + 1,
            List.copyOf(isr),
            state.replicas());
  }

  /**
   * Applies the ISR change that a leader requested.
   *
   * @return true if the change is committed, by this request or an earlier attempt
   */
  boolean alterIsr(IsrChange change, List<Integer> live) {
    if (change.leaderEpoch() != state.leaderEpoch()) {
      return false;
    }
    if (change.isr().equals(state.isr()) && change.partitionEpoch() == state.version() - 1) {
      // An earlier attempt, whose response was lost, has already committed this ISR change.
      return true;
    }
    if (change.partitionEpoch() != state.version() || !live.containsAll(change.isr())) {
      return false;
    }
    state =
        new State(
            state.leader(),
            state.leaderEpoch(),
            state.version() + 1,
            change.isr(),
            state.replicas());
    return true;
  }
}
