package io.castellan.server.kafka.group;

/** Receives the events that group coordinator metrics count. Called on the lanes of all shards. */
public interface GroupEvents {
  /** A listener that ignores all events. */
  GroupEvents IGNORED =
      new GroupEvents() {
        @Override
        public void onCommitted(int offsets) {}

        @Override
        public void onExpired(int offsets) {}

        @Override
        public void onDeleted(int offsets) {}

        @Override
        public void onRebalanced() {}
      };

  /** Called after an offset commit, with the number of offsets committed. */
  void onCommitted(int offsets);

  /** Called with the number of offsets deleted because their retention expired. */
  void onExpired(int offsets);

  /** Called with the number of offsets deleted by an OffsetDelete request. */
  void onDeleted(int offsets);

  /** Called when a classic group completes a rebalance. */
  void onRebalanced();
}
