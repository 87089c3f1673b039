package io.castellan.server.zk.session;

import io.castellan.server.config.ZooThrottle;
import java.util.function.DoubleSupplier;

/**
 * Rate-limits connect requests. Owned by the ensemble lane.
 *
 * <p>Like Apache ZooKeeper's BlueThrottle (ZOOKEEPER-3242), it combines two mechanisms. A token
 * bucket bounds the rate. In addition, requests are dropped at random with a probability that rises
 * while the bucket is empty and falls as it refills. This is the BLUE active queue management
 * algorithm (Feng, Kandlur, Saha and Shin, 1999), which spreads a reconnect storm over time.
 */
public final class ConnectionThrottle {
  /** The kind of connect request, which determines its cost in tokens. */
  public enum Purpose {
    /** Creates a global session. */
    OPEN,
    /** Creates a local session. */
    OPEN_LOCAL,
    /** Resumes an existing session. */
    RESUME
  }

  private final ZooThrottle.Connections settings;
  private final DoubleSupplier random;
  private int tokens;
  private long filledMs;
  private long frozenMs;
  private double refusedShare;

  /**
   * Creates a throttle with a full bucket.
   *
   * @param random supplies values from 0 inclusive to 1 exclusive
   * @param nowMs the current monotonic time
   */
  public ConnectionThrottle(ZooThrottle.Connections settings, DoubleSupplier random, long nowMs) {
    this.settings = settings;
    this.random = random;
    this.tokens = settings.tokens();
    this.filledMs = nowMs;
    this.frozenMs = nowMs;
  }

  /**
   * Returns whether the connect request is admitted, and if so takes its tokens.
   *
   * @param nowMs the current monotonic time
   */
  public boolean admits(Purpose purpose, long nowMs) {
    if (settings.tokens() <= 0) {
      return true;
    }
    fill(nowMs);
    if (settings.freezeTimeMs() != -1 && isRefusedAtRandom(nowMs)) {
      return false;
    }
    int cost =
        switch (purpose) {
          case OPEN -> settings.openCost();
          case OPEN_LOCAL -> settings.openLocalCost();
          case RESUME -> settings.resumeCost();
        };
    if (tokens < cost) {
      frozenMs = nowMs;
      return false;
    }
    tokens -= cost;
    return true;
  }

  private void fill(long nowMs) {
    long passedMs = nowMs - filledMs;
    if (passedMs > settings.fillTimeMs()) {
      long added = passedMs * settings.fillCount() / Math.max(1, settings.fillTimeMs());
      tokens = (int) Math.min(settings.tokens(), tokens + added);
      filledMs = nowMs;
    }
  }

  private boolean isRefusedAtRandom(long nowMs) {
    if (nowMs - frozenMs > settings.freezeTimeMs()) {
      int used = settings.tokens() - tokens;
      if (used == settings.tokens()) {
        refusedShare = Math.min(1, refusedShare + settings.dropIncrease());
      } else if (used <= Math.round(settings.tokens() * settings.decreaseRatio())) {
        refusedShare = Math.max(0, refusedShare - settings.dropDecrease());
      }
      frozenMs = nowMs;
    }
    return random.getAsDouble() < refusedShare;
  }

  /** Returns the number of tokens missing from the bucket. */
  public int used() {
    return settings.tokens() - tokens;
  }

  /** Returns the current probability, from 0 to 1, that a connect request is dropped at random. */
  public double refusedShare() {
    return refusedShare;
  }
}
