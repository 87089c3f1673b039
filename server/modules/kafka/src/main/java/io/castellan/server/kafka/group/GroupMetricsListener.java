package io.castellan.server.kafka.group;

import io.castellan.server.kafka.group.common.GroupKind;

/** Receives the events that group coordinator metrics count. Called on the lanes of all shards. */
public interface GroupMetricsListener {
  /** A listener that ignores all events. */
  GroupMetricsListener NOOP =
      new GroupMetricsListener() {
        @Override
        public void onOffsetsCommitted(int offsets) {}

        @Override
        public void onOffsetsExpired(int offsets) {}

        @Override
        public void onOffsetsDeleted(int offsets) {}

        @Override
        public void onRebalanceCompleted(GroupKind kind) {}
      };

  /** Called after an offset commit, with the number of offsets committed. */
  void onOffsetsCommitted(int offsets);

  /** Called with the number of offsets deleted because their retention expired. */
  void onOffsetsExpired(int offsets);

  /** Called with the number of offsets deleted by an OffsetDelete request. */
  void onOffsetsDeleted(int offsets);

  /** Called when a classic group completes a rebalance, or another gets a new target assignment. */
  void onRebalanceCompleted(GroupKind kind);
}
