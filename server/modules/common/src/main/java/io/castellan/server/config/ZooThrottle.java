package io.castellan.server.config;

/**
 * ZooKeeper's connection and request throttling config (ZOOKEEPER-3242, ZOOKEEPER-3243).
 *
 * @param connections the rate limit for opening sessions
 * @param requests the limit on requests in flight
 * @param large the limit on the total size of large requests in flight
 */
public record ZooThrottle(Connections connections, Requests requests, Large large) {
  /** No throttling. */
  public static final ZooThrottle NONE =
      new ZooThrottle(Connections.NONE, Requests.NONE, Large.NONE);

  private static final String CONNECTION = "zookeeper.connection_throttle_";
  private static final String REQUEST = "zookeeper.request_";

  /**
   * A token bucket for session creation and renewal, which drops some connections at random before
   * it is empty.
   *
   * @param tokens the bucket's capacity; 0 disables the throttle
   * @param fillTimeMs the refill interval
   * @param fillCount the tokens added per refill
   * @param freezeTimeMs the interval between adjustments of the drop probability; -1 disables
   *     random drops
   * @param dropIncrease how much the drop probability rises while the bucket is empty
   * @param dropDecrease how much it falls while the bucket is full enough
   * @param decreaseRatio the fraction of the bucket that may be used while it still counts as full
   *     enough
   * @param openCost the tokens for a new global session
   * @param openLocalCost the tokens for a new local session
   * @param resumeCost the tokens for renewing a session
   */
  public record Connections(
      int tokens,
      int fillTimeMs,
      int fillCount,
      int freezeTimeMs,
      double dropIncrease,
      double dropDecrease,
      double decreaseRatio,
      int openCost,
      int openLocalCost,
      int resumeCost) {
    /** No connection throttling. */
    public static final Connections NONE = new Connections(0, 1, 1, -1, 0.02, 0.002, 0, 1, 1, 1);
  }

  /**
   * The limit on requests in flight. Further requests wait before they are processed.
   *
   * @param maxUnderWay the maximum number of requests in flight; 0 for no limit
   * @param dropsStale whether stale requests are dropped
   * @param checksConnection whether a request is stale once its connection is closed
   * @param checksLatency whether a request is stale once it has waited longer than its session
   *     timeout
   * @param maxWaitMs a request that waits longer fails with an error; 0 for no limit
   */
  public record Requests(
      int maxUnderWay,
      boolean dropsStale,
      boolean checksConnection,
      boolean checksLatency,
      int maxWaitMs) {
    /** No limit on the number of requests in flight. */
    public static final Requests NONE = new Requests(0, true, true, false, 0);
  }

  /**
   * The limit on large requests in flight. A client whose request exceeds it is disconnected.
   *
   * @param fromBytes requests above this size are large; 0 or less disables the limit
   * @param maxBytes the maximum total size of large requests in flight
   */
  public record Large(int fromBytes, int maxBytes) {
    /** No limit on the total size of large requests in flight. */
    public static final Large NONE = new Large(-1, 100 << 20);

    /** Returns whether a request of this size counts as large. */
    public boolean concerns(int bytes) {
      return fromBytes > 0 && bytes > fromBytes;
    }
  }

  static ZooThrottle of(Settings settings) {
    boolean weighted = settings.getBoolean(CONNECTION + "weight_enabled");
    return new ZooThrottle(
        new Connections(
            settings.getInt(CONNECTION + "tokens"),
            settings.getInt(CONNECTION + "fill_time"),
            settings.getInt(CONNECTION + "fill_count"),
            settings.getInt(CONNECTION + "freeze_time"),
            settings.getDouble(CONNECTION + "drop_increase"),
            settings.getDouble(CONNECTION + "drop_decrease"),
            settings.getDouble(CONNECTION + "decrease_ratio"),
            weighted ? settings.getInt(CONNECTION + "global_session_weight") : 1,
            weighted ? settings.getInt(CONNECTION + "local_session_weight") : 1,
            weighted ? settings.getInt(CONNECTION + "renew_session_weight") : 1),
        new Requests(
            settings.getInt(REQUEST + "throttle_max_requests"),
            settings.getBoolean(REQUEST + "throttle_drop_stale"),
            settings.getBoolean(REQUEST + "stale_connection_check"),
            settings.getBoolean(REQUEST + "stale_latency_check"),
            settings.getInt("zookeeper.throttled_op_wait_time")),
        new Large(
            settings.getInt("zookeeper.largeRequestThreshold"),
            settings.getInt("zookeeper.largeRequestMaxBytes")));
  }
}
