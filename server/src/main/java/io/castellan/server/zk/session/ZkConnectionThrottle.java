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
public final class ZkConnectionThrottle {
  /** The kind of connect request, which determines its cost in tokens. */
  public enum ConnectType {
    /** Creates a global session. */
    NEW_GLOBAL_SESSION,
    /** Creates a local session. */
    NEW_LOCAL_SESSION,
    /** Resumes an existing session. */
    RECONNECT
  }

  private final ZooThrottle.Connections settings;
  private final DoubleSupplier random;
  private int tokens;
  private long lastFillMs;
  private long freezeStartMs;
  private double dropProbability;

  /**
   * Creates a throttle with a full bucket.
   *
   * @param random supplies values from 0 inclusive to 1 exclusive
   * @param nowMs the current monotonic time
   */
  public ZkConnectionThrottle(ZooThrottle.Connections settings, DoubleSupplier random, long nowMs) {
    this.settings = settings;
    this.random = random;
    this.tokens = settings.tokens();
    this.lastFillMs = nowMs;
    this.freezeStartMs = nowMs;
  }

  /**
   * Returns whether the connect request is admitted, and if so takes its tokens.
   *
   * @param nowMs the current monotonic time
   */
  public boolean tryAdmit(ConnectType connectType, long nowMs) {
    if (settings.tokens() <= 0) {
      return true;
    }
    refill(nowMs);
    if (settings.freezeTimeMs() != -1 && shouldDropRandomly(nowMs)) {
      return false;
    }
    int cost =
        switch (connectType) {
          case NEW_GLOBAL_SESSION -> settings.openCost();
          case NEW_LOCAL_SESSION -> settings.openLocalCost();
          case RECONNECT -> settings.resumeCost();
        };
    if (tokens < cost) {
      freezeStartMs = nowMs;
      return false;
    }
    tokens -= cost;
    return true;
  }

  private void refill(long nowMs) {
    long elapsedMs = nowMs - lastFillMs;
    if (elapsedMs > settings.fillTimeMs()) {
      long added = elapsedMs * settings.fillCount() / Math.max(1, settings.fillTimeMs());
      tokens = (int) Math.min(settings.tokens(), tokens + added);
      lastFillMs = nowMs;
    }
  }

  private boolean shouldDropRandomly(long nowMs) {
    if (nowMs - freezeStartMs > settings.freezeTimeMs()) {
      int deficit = settings.tokens() - tokens;
      if (deficit == settings.tokens()) {
        dropProbability = Math.min(1, dropProbability + settings.dropIncrease());
      } else if (deficit <= Math.round(settings.tokens() * settings.decreaseRatio())) {
        dropProbability = Math.max(0, dropProbability - settings.dropDecrease());
      }
      freezeStartMs = nowMs;
    }
    return random.getAsDouble() < dropProbability;
  }

  /** Returns the number of tokens missing from the bucket. */
  public int tokenDeficit() {
    return settings.tokens() - tokens;
  }

  /** Returns the current probability, from 0 to 1, that a connect request is dropped at random. */
  public double dropProbability() {
    return dropProbability;
  }
}
