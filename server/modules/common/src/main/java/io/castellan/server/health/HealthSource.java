package io.castellan.server.health;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The health of a node, or of one of its servers. A reason is a clause for an operator, and null
 * means that the check passes. Any thread may call these methods at any time, and none may block.
 */
public interface HealthSource {
  /** Passes every check. */
  HealthSource HEALTHY = new HealthSource() {};

  /**
   * Returns why the process should be restarted. What a restart does not cure is no reason: a long
   * recovery, a wait for other nodes or for an operator, or a full disk.
   */
  default @Nullable String reasonNotLive() {
    return null;
  }

  /** Returns which thread is held up, such as by its disk. The node is then not ready either. */
  default @Nullable String reasonStalled() {
    return reasonNotLive();
  }

  /** Returns why clients should go to another node. */
  default @Nullable String reasonNotReady() {
    return null;
  }

  /** Like {@link #reasonNotReady}, but also fails until the replicas are back in their ISRs. */
  default @Nullable String reasonNotInSync() {
    return reasonNotReady();
  }

  /** Asks the other nodes whether they can do without this one. */
  default CompletableFuture<StopVerdict> canStop() {
    return completedFuture(StopVerdict.SAFE);
  }
}
