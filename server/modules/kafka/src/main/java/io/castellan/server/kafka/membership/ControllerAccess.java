package io.castellan.server.kafka.membership;

import io.castellan.server.kafka.controller.ActiveController;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reaches the controller if it runs in this process. Thread-safe. */
public interface ControllerAccess {
  /**
   * Runs an action against the local controller.
   *
   * @param action runs on the controller lane; receives null if another node is the controller or
   *     this one has not loaded the cluster state yet
   */
  void withController(Consumer<@Nullable ActiveController> action);
}
