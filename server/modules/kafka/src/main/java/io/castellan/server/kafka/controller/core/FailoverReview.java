package io.castellan.server.kafka.controller.core;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends an {@link EarlyFailover} that turns out to be wrong, in ZooKeeper mode. A broker that keeps
 * its session is running, but it cannot rejoin its ISRs until a controller sends it the new leader
 * epochs. So a controller that still cannot reach it hands over to another.
 *
 * <p>An instance outlives the controller's terms, because a broker that is elected again finds
 * nothing left to fail over. Owned by one thread.
 */
public final class FailoverReview {
  private static final Logger log = LoggerFactory.getLogger(FailoverReview.class);

  /** A broker that this node has removed from ISRs. */
  private static final class Eviction {
    final long epoch;

    Eviction(long epoch) {
      this.epoch = epoch;
    }
  }

  private final long waitMs;
  private final EarlyFailover.Network network;
  private final Runnable handOver;
  private final Map<Integer, Eviction> evictions = new HashMap<>();

  /**
   * Creates an instance.
   *
   * @param waitMs a time after which the session of a dead broker has certainly expired
   * @param handOver leaves the controller's role to another broker
   */
  public FailoverReview(long waitMs, EarlyFailover.Network network, Runnable handOver) {
    this.waitMs = waitMs;
    this.network = network;
    this.handOver = handOver;
  }

  /**
   * Fails a broker over. One that had no part in any ISR causes no handover, or a broker with a
   * wrong address would cause one after the other.
   *
   * @param isActive whether the controller has not resigned
   */
  public ControllerEventSideEffects onDown(
      ControllerStateMachine controller, BooleanSupplier isActive, int broker) {
    long epoch = controller.brokerEpoch(broker);
    ControllerEventSideEffects output = controller.onControlledShutdown(broker);
    Eviction earlier = evictions.remove(broker);
    if (!output.writes().isEmpty() || (earlier != null && earlier.epoch == epoch)) {
      Eviction eviction = new Eviction(epoch);
      evictions.put(broker, eviction);
      network.schedule(
          waitMs,
          () -> {
            if (isActive.getAsBoolean()
                && evictions.remove(broker, eviction)
                && controller.brokerEpoch(broker) == epoch) {
              log.warn(
                  "A broker that refuses this controller's connections has kept its ZooKeeper session, so it is running; leaving the controller's role to another broker. Check the firewalls and proxies between them broker={}",
                  broker);
              handOver.run();
            }
          });
    }
    return output;
  }

  /** Takes back a broker that responds again. */
  public ControllerEventSideEffects onUp(ControllerStateMachine controller, int broker) {
    evictions.remove(broker);
    return controller.onControlledShutdownCancelled(broker);
  }
}
