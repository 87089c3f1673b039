package io.castellan.server.kafka.interbroker;

import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.lane.Lane;

/**
 * Keeps a connection between the controller and a broker open, in ZooKeeper mode. Owned by a lane.
 *
 * <p>That serves {@link EarlyFailover} at both ends. This end notices at once when the other's port
 * begins to refuse connections, and the other end sees that this process is running.
 */
public final class BrokerLivenessProbe {
  private static final int RETRY_MS = 50;
  private static final int SLOW_RETRY_MS = 500;

  /** Is notified on the probe's lane. */
  public interface LivenessListener {
    /** Called for each connection that the broker's port refuses. */
    void onRefused();

    /** Called when the broker responds on a new connection. */
    void onResponded();
  }

  private final BrokerClient client;
  private final Lane lane;
  private final LivenessListener listener;

  /**
   * The end of the startup grace period, on {@link Lane#clock()}. Until then, refusals are not
   * reported if the broker has never responded.
   */
  private final long graceDeadlineMs;

  private boolean everResponded;
  private boolean failing;
  private boolean probing;
  private boolean stopped;

  /**
   * Starts probing the broker.
   *
   * @param client has this broker's id as its client id
   * @param startupGraceMs how long to wait for the broker's first response before refusals are
   *     reported. Pass {@link Long#MAX_VALUE} to wait forever, so that a wrong address cannot make
   *     a healthy broker look dead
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

  /**
   * Returns the broker whose probe an ApiVersions request is, or -1. Clients may have a number as
   * their id too, but they use later versions.
   */
  public static int senderOf(RequestContext context) {
    return context.version() == 0 && context.clientId().matches("[0-9]{1,9}")
        ? Integer.parseInt(context.clientId())
        : -1;
  }

  /** Stops probing the broker and reporting. */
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
    probing = false;
    failing = false;
    everResponded = true;
    if (!stopped) {
      listener.onResponded();
    }
  }

  private void onFailure(BrokerException failure) {
    if (failure.kind() == BrokerException.Kind.CONNECTION_REFUSED
        && (everResponded || lane.clock().monotonicMs() >= graceDeadlineMs)
        && !stopped) {
      listener.onRefused();
    }
    var _ =
        lane.schedule(
            failing ? SLOW_RETRY_MS : RETRY_MS,
            () -> {
              probing = false;
              probe();
            });
    failing = true;
  }
}
