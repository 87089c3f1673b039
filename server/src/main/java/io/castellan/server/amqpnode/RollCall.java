package io.castellan.server.amqpnode;

import io.castellan.server.amqpnode.NodeDirectory.Identity;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Keeps telling the members that are absent that the cluster expects them. Unless it has static
 * peers, nothing else shows a node that starts without its disk that it is not new. The answer
 * shows a caller that was forgotten offline that it is no member. Thread-safe.
 */
final class RollCall implements AutoCloseable {
  static final int INTERVAL_MS = 250;

  /** For a node that has another cookie or an older release, and may log each call. */
  private static final int REFUSED_INTERVAL_MS = 10_000;

  private final Identity self;
  private final ControlClient peers;
  private final Supplier<List<String>> absent;
  private final Consumer<String> onForgottenBy;
  private final Lane lane;
  private final BoundedWorkerPool callers = new BoundedWorkerPool("roll-caller", 4, 256);

  /** When each node may be called again. */
  private final Map<String, Long> dueMs = new ConcurrentHashMap<>();

  RollCall(
      Identity self,
      ControlClient peers,
      Supplier<List<String>> absent,
      Consumer<String> onForgottenBy,
      BiConsumer<Lane, Throwable> onFailure) {
    this.self = self;
    this.peers = peers;
    this.absent = absent;
    this.onForgottenBy = onForgottenBy;
    lane = new Lane("roll-call", 16, Clock.SYSTEM, onFailure);
    lane.execute(this::callAbsent);
    lane.start();
  }

  private void callAbsent() {
    dueMs.values().removeIf(atMs -> atMs <= Clock.SYSTEM.monotonicMs());
    for (String node : absent.get()) {
      if (dueMs.putIfAbsent(node, Long.MAX_VALUE) == null
          && !callers.tryExecute(() -> call(node))) {
        dueMs.remove(node);
      }
    }
    lane.schedule(INTERVAL_MS, this::callAbsent);
  }

  private void call(String node) {
    boolean refused = false;
    try {
      peers.expect(node, self);
    } catch (IOException e) {
      refused = e instanceof CommandRefusedException refusal && !refusal.code().equals("no_node");
      if (e instanceof CommandRefusedException refusal && refusal.code().equals("forgotten")) {
        onForgottenBy.accept(node);
      }
    } finally {
      dueMs.put(node, Clock.SYSTEM.monotonicMs() + (refused ? REFUSED_INTERVAL_MS : 0));
    }
  }

  @Override
  public void close() {
    lane.close();
    callers.shutdown();
  }
}
