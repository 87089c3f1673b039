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
  /**
   * The kind of connect request. It determines how many tokens the request takes from the
   * connection throttle's token bucket.
   */
  public enum ConnectType {
    /** A connect request that creates a global session. */
    NEW_GLOBAL_SESSION,
    /** A connect request that creates a local session. */
    NEW_LOCAL_SESSION,
    /** A connect request that resumes an existing session. */
    RECONNECT
  }

  private final ZooThrottle.Connections config;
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
  public ZkConnectionThrottle(ZooThrottle.Connections config, DoubleSupplier random, long nowMs) {
    this.config = config;
    this.random = random;
    this.tokens = config.tokens();
    this.lastFillMs = nowMs;
    this.freezeStartMs = nowMs;
  }

  /**
   * Returns whether the connect request is admitted, and if so takes its tokens.
   *
   * @param nowMs the current monotonic time
   */
  public boolean tryAdmit(ConnectType connectType, long nowMs) {
    if (config.tokens() <= 0) {
      return true;
    }
    refill(nowMs);
    if (config.freezeTimeMs() != -1 && shouldDropRandomly(nowMs)) {
      return false;
    }
    int cost =
        switch (connectType) {
          case NEW_GLOBAL_SESSION -> config.openCost();
          case NEW_LOCAL_SESSION -> config.openLocalCost();
          case RECONNECT -> config.resumeCost();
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
    if (elapsedMs > config.fillTimeMs()) {
      long added = elapsedMs * config.fillCount() / Math.max(1, config.fillTimeMs());
      tokens = (int) Math.min(config.tokens(), tokens + added);
      lastFillMs = nowMs;
    }
  }

  private boolean shouldDropRandomly(long nowMs) {
    if (nowMs - freezeStartMs > config.freezeTimeMs()) {
      int deficit = config.tokens() - tokens;
      if (deficit == config.tokens()) {
        dropProbability = Math.min(1, dropProbability + config.dropIncrease());
      } else if (deficit <= Math.round(config.tokens() * config.decreaseRatio())) {
        dropProbability = Math.max(0, dropProbability - config.dropDecrease());
      }
      freezeStartMs = nowMs;
    }
    return random.getAsDouble() < dropProbability;
  }

  /** Returns the token bucket's capacity minus the number of tokens that it currently holds. */
  public int tokenDeficit() {
    return config.tokens() - tokens;
  }

  /** Returns the current probability, from 0 to 1, that a connect request is dropped at random. */
  public double dropProbability() {
    return dropProbability;
  }
}
