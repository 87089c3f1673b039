package io.castellan.server.kafka.interbroker;

import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.lane.Lane;

/**
 * Detects that a broker's process is down before its ZooKeeper session expires. Owned by a lane.
 *
 * <p>When a process is killed, its connections close at once and its host refuses new ones, but its
 * session lasts until the timeout. Detecting the refused connections lets the controller move
 * leadership without waiting for that timeout. A false positive is as harmless as a session expiry,
 * because epochs fence a broker that is still alive.
 */
public final class BrokerLivenessProbe {
  /**
   * The number of refused connections after which the broker is considered down. A single refusal
   * may come from a broker that is just about to listen.
   */
  private static final int REFUSAL_THRESHOLD = 2;

  private static final int RETRY_MS = 50;
  private static final int SLOW_RETRY_MS = 500;

  /** Is notified, on the probe's lane, when the broker goes down or recovers. */
  public interface LivenessListener {
    /** Called when the broker refuses connections. */
    void onDown();

    /**
     * Called when a broker that was reported down responds again and is not known to have
     * restarted.
     */
    void onRecovered();
  }

  private final BrokerClient client;
  private final Lane lane;
  private final LivenessListener listener;

  /**
   * The end of the startup grace period, on {@link Lane#clock()}. Until then, refused connections
   * do not mark a broker as down if it has never responded.
   */
  private final long graceDeadlineMs;

  private boolean everResponded;
  private int refusals;
  private boolean probing;
  private boolean stopped;

  /**
   * Starts probing the broker.
   *
   * @param startupGraceMs how long to wait for the broker's first response before it may be
   *     reported as down. Pass {@link Long#MAX_VALUE} to wait forever, so that a wrong address
   *     cannot make a healthy broker look dead
   */
  public BrokerLivenessProbe(
      BrokerClient client, Lane lane, long startupGraceMs, LivenessListener listener) {
    this.graceDeadlineMs =
        startupGraceMs == Long.MAX_VALUE
            ? startupGraceMs
            : lane.clock().monotonicMs() + startupGraceMs;
    this.client = client;
    this.lane = lane;
    this.listener = listener;
    client.setDisconnectListener(() -> lane.execute(this::probe));
    probe();
  }

  /** Returns whether the broker is currently considered down. */
  public boolean isDown() {
    return refusals >= REFUSAL_THRESHOLD;
  }

  /** Stops probing the broker and reporting whether it is up or down. */
  public void stop() {
    stopped = true;
  }

  private void probe() {
    if (stopped || probing) {
      return;
    }
    probing = true;
    client.fetchVersions(
        versions -> lane.execute(this::onAlive), failure -> lane.execute(() -> onFailure(failure)));
  }

  private void onAlive() {
    boolean wasDown = isDown();
    probing = false;
    everResponded = true;
    refusals = 0;
    if (wasDown && !stopped) {
      listener.onRecovered();
    }
  }

  private void onFailure(BrokerException failure) {
    if (failure.kind() != BrokerException.Kind.CONNECTION_REFUSED) {
      // Only a refused connection shows that the broker is down.
      scheduleProbe(SLOW_RETRY_MS);
      return;
    }
    refusals += everResponded || lane.clock().monotonicMs() >= graceDeadlineMs ? 1 : 0;
    if (refusals == REFUSAL_THRESHOLD && !stopped) {
      listener.onDown();
    }
    scheduleProbe(refusals < REFUSAL_THRESHOLD ? RETRY_MS : SLOW_RETRY_MS);
  }

  private void scheduleProbe(int delayMs) {
    var unused =
        lane.schedule(
            delayMs,
            () -> {
              probing = false;
              probe();
            });
  }
}
