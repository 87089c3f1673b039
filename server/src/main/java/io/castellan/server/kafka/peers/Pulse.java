package io.castellan.server.kafka.peers;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.lane.Lane;

/**
 * Detects that a broker's process is down before its ZooKeeper session expires. Owned by a lane.
 *
 * <p>When a process is killed, its connections close at once and its host refuses new ones, while
 * its session lasts until the timeout. Detecting this moves leadership that much sooner. A false
 * positive is as harmless as a session expiry, because epochs fence a broker that is still alive.
 */
public final class Pulse {
  /** A single refusal may come from a broker that is just about to listen. */
  private static final int REFUSALS = 2;

  private static final int PAUSE_MS = 50;
  private static final int LONG_PAUSE_MS = 500;

  /** Receives liveness changes on the lane. */
  public interface Outcomes {
    /** Called when the broker refuses connections. */
    void onGone();

    /** Called when the broker responds again, as far as is known without having restarted. */
    void onBack();
  }

  private final BrokerLink link;
  private final Lane lane;
  private final Outcomes outcomes;

  /**
   * Until this time on {@link Lane#clock()}, refusals are ignored if the broker has never
   * responded.
   */
  private final long patientUntilMs;

  private boolean known;
  private int refusals;
  private boolean feeling;
  private boolean ended;

  /**
   * Starts probing.
   *
   * @param startupGraceMs how long a broker that has never responded is not considered down; {@link
   *     Long#MAX_VALUE} for no limit, so that a wrong address cannot make a healthy broker look
   *     dead
   */
  public Pulse(BrokerLink link, Lane lane, long patienceMs, Outcomes outcomes) {
    this.patientUntilMs =
        patienceMs == Long.MAX_VALUE ? patienceMs : lane.clock().monotonicMs() + patienceMs;
    this.link = link;
    this.lane = lane;
    this.outcomes = outcomes;
    link.onBroken(() -> lane.execute(this::feel));
    feel();
  }

  /** Returns whether the broker is currently considered down. */
  boolean isGone() {
    return refusals >= REFUSALS;
  }

  /** Stops probing and reporting. */
  public void end() {
    ended = true;
  }

  private void feel() {
    if (ended || feeling) {
      return;
    }
    feeling = true;
    link.send(
        ApiKey.API_VERSIONS,
        0,
        new ApiVersions.Request("", "", null, -1),
        ApiVersions.Response.class,
        new Reply<ApiVersions.Response>() {
          @Override
          public void onAnswer(ApiVersions.Response answer) {
            lane.execute(Pulse.this::onAlive);
          }

          @Override
          public void onRefused(String reason) {
            lane.execute(Pulse.this::onRefused);
          }

          @Override
          public void onFailure(String reason) {
            lane.execute(() -> feelIn(LONG_PAUSE_MS)); // Other failures are inconclusive.
          }
        });
  }

  private void onAlive() {
    boolean wasGone = isGone();
    feeling = false;
    known = true;
    refusals = 0;
    if (wasGone && !ended) {
      outcomes.onBack();
    }
  }

  private void onRefused() {
    refusals += known || lane.clock().monotonicMs() >= patientUntilMs ? 1 : 0;
    if (refusals == REFUSALS && !ended) {
      outcomes.onGone();
    }
    feelIn(refusals < REFUSALS ? PAUSE_MS : LONG_PAUSE_MS);
  }

  private void feelIn(int pauseMs) {
    var unused =
        lane.schedule(
            pauseMs,
            () -> {
              feeling = false;
              feel();
            });
  }
}
