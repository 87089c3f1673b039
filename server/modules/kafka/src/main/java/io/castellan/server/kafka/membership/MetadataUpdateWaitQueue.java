package io.castellan.server.kafka.membership;

import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Callbacks that wait until the cluster image satisfies a condition. Owned by the controller lane.
 */
final class MetadataUpdateWaitQueue {
  private final Lane lane;
  private final List<Waiter> waiters = new ArrayList<>();

  private record Waiter(
      Predicate<ClusterImage> condition,
      ScheduledTaskHandle timer,
      Consumer<ClusterImage> onSatisfied) {}

  MetadataUpdateWaitQueue(Lane lane) {
    this.lane = lane;
  }

  /**
   * Waits until the cluster metadata image satisfies a condition.
   *
   * @param timeoutMs the maximum wait; 0 or less checks only the current image
   * @param onSatisfied runs once, with the first matching image
   * @param onTimeout runs instead if the timeout expires
   */
  void await(
      ClusterImage current,
      Predicate<ClusterImage> condition,
      long timeoutMs,
      Consumer<ClusterImage> onSatisfied,
      Runnable onTimeout) {
    if (condition.test(current)) {
      onSatisfied.accept(current);
    } else if (timeoutMs <= 0) {
      onTimeout.run();
    } else {
      List<Waiter> self = new ArrayList<>(1);
      ScheduledTaskHandle timer =
          lane.schedule(
              timeoutMs,
              () -> {
                waiters.removeAll(self);
                onTimeout.run();
              });
      Waiter waiter = new Waiter(condition, timer, onSatisfied);
      self.add(waiter);
      waiters.add(waiter);
    }
  }

  void onImage(ClusterImage image) {
    if (waiters.isEmpty()) {
      return;
    }
    List<Waiter> satisfied = new ArrayList<>();
    waiters.removeIf(waiter -> waiter.condition.test(image) && satisfied.add(waiter));
    for (Waiter waiter : satisfied) {
      waiter.timer.cancel();
      waiter.onSatisfied.accept(image);
    }
  }
}
