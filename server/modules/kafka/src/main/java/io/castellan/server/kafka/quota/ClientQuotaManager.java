package io.castellan.server.kafka.quota;

import io.castellan.server.kafka.quota.ClientQuotaSnapshot.ResolvedQuota;
import io.castellan.server.lane.Clock;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Enforces client quotas: records usage and computes throttle times. Thread-safe. Without quotas, a
 * call costs only a field read.
 */
public final class ClientQuotaManager {
  /**
   * The windows over which usage is measured.
   *
   * @param windows {@code quota.window.num}
   * @param windowMs {@code quota.window.size.seconds}
   * @param mutationWindows {@code controller.quota.window.num}
   * @param mutationWindowMs {@code controller.quota.window.size.seconds}
   */
  public record Config(int windows, long windowMs, int mutationWindows, long mutationWindowMs) {
    /** The quota window config with Apache Kafka's default values. */
    public static final Config DEFAULT = new Config(11, 1000, 11, 1000);
  }

  /** Receives the usage of each quota entity. */
  public interface UsageVisitor {
    /**
     * Accepts an entity's recent usage of one quota.
     *
     * @param perSecond the measured rate
     * @param tokens the tokens available for a token bucket quota, otherwise 0
     * @param throttleMs the most recent throttle time
     */
    void accept(
        ClientQuotaType quotaType,
        QuotaEntity entity,
        double perSecond,
        double tokens,
        long throttleMs);
  }

  private record SensorKey(ClientQuotaType quotaType, QuotaEntity entity) {
    int bytes() {
      String client = entity.client();
      return SENSOR_BYTES + (client == null ? 0 : 2 * client.length());
    }
  }

  /**
   * When there are more quota sensors than this, creating another one triggers the eviction of idle
   * sensors.
   */
  private static final int EVICTION_THRESHOLD = 1024;

  /**
   * The placeholder client ID under which all new clients share one quota sensor, once the sensors
   * have reached their memory limit.
   */
  static final String OTHER_CLIENTS = "<others>";

  /** Estimated heap size of a sensor, excluding its client ID. */
  private static final int SENSOR_BYTES = 512;

  private final long maxBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final Config config;
  private final Map<ClientQuotaType, Double> defaultQuotas;
  private final Clock clock;
  private final ConcurrentHashMap<SensorKey, QuotaSensor> sensors = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<ClientQuotaType, Integer> throttledConnections =
      new ConcurrentHashMap<>();
  private final WindowedRate exemptRate;
  private volatile ClientQuotaSnapshot snapshot;
  private volatile Map<InetAddress, String> hosts = Map.of();
  private volatile long lastEvictionMs;

  /**
   * Creates the manager.
   *
   * @param defaultQuotas the quotas for each client ID that has none in the cluster config
   */
  public ClientQuotaManager(
      Config config, Map<ClientQuotaType, Double> defaultQuotas, Clock clock) {
    this(config, defaultQuotas, clock, Runtime.getRuntime().maxMemory() / 32);
  }

  /**
   * Creates the manager with a memory limit.
   *
   * @param maxBytes the heap available for quota sensors; a limit is needed because each new client
   *     ID adds a sensor
   */
  ClientQuotaManager(
      Config config, Map<ClientQuotaType, Double> defaultQuotas, Clock clock, long maxBytes) {
    this.maxBytes = maxBytes;
    this.defaultQuotas = Map.copyOf(defaultQuotas);
    this.snapshot = ClientQuotaSnapshot.NONE.withDefaults(defaultQuotas);
    this.config = config;
    this.clock = clock;
    this.exemptRate = new WindowedRate(config.windows, config.windowMs, clock.monotonicMs());
  }

  /** Returns a manager without quotas. */
  public static ClientQuotaManager none() {
    return new ClientQuotaManager(Config.DEFAULT, Map.of(), Clock.SYSTEM);
  }

  /** Replaces all quotas with those in the given snapshot of the cluster config. */
  public void update(ClientQuotaSnapshot clusterQuotas) {
    ClientQuotaSnapshot updated = clusterQuotas.withDefaults(defaultQuotas);
    snapshot = updated;
    removeSensorsIf((sensorKey, sensor) -> !updated.hasQuota(sensorKey.quotaType));
  }

  /**
   * Sets the results of the DNS lookups for quotas that are configured by host name.
   *
   * @param resolvedHosts the host names by address
   */
  public void setResolvedHosts(Map<InetAddress, String> resolvedHosts) {
    hosts = resolvedHosts;
  }

  /** Returns whether any entity has a quota of this type. */
  public boolean hasQuota(ClientQuotaType quotaType) {
    return snapshot.hasQuota(quotaType);
  }

  /**
   * Records a client's usage.
   *
   * @param user the authenticated principal's name
   * @param client the client ID
   * @param amount the usage; 0 only checks the quota
   * @return the throttle time in milliseconds
   */
  public int recordAndGetThrottleMs(
      ClientQuotaType quotaType, String user, String client, double amount) {
    ClientQuotaSnapshot current = snapshot;
    ResolvedQuota quota =
        current.hasQuota(quotaType) ? current.find(quotaType, user, client) : null;
    if (quota == null) {
      return 0;
    }
    long nowMs = clock.monotonicMs();
    QuotaSensor sensor = sensorFor(quotaType, quota, nowMs);
    long waitMs =
        amount == 0
            ? sensor.throttleTimeMs(quota.limit(), nowMs)
            : sensor.recordUsage(amount, quota.limit(), nowMs);
    if (waitMs <= 0) {
      return 0;
    }
    // As in Apache Kafka, the throttle time for the request_percentage quota is capped at one quota
    // window.
    long boundMs =
        quotaType == ClientQuotaType.REQUEST_PERCENTAGE ? config.windowMs : Integer.MAX_VALUE;
    long throttleMs = Math.min(waitMs, boundMs);
    sensor.onThrottled(throttleMs);
    return (int) throttleMs;
  }

  /**
   * Refunds quota usage that was charged in advance, for example for fetched bytes that were then
   * not sent.
   */
  public void unrecord(ClientQuotaType quotaType, String user, String client, double amount) {
    ResolvedQuota quota = snapshot.find(quotaType, user, client);
    if (quota != null) {
      long nowMs = clock.monotonicMs();
      sensorFor(quotaType, quota, nowMs).unrecord(amount, nowMs);
    }
  }

  /**
   * Returns the largest burst, for example in bytes, that fits within a client's quota if the
   * client has no other recent usage.
   */
  public long maxBurst(ClientQuotaType quotaType, String user, String client) {
    ClientQuotaSnapshot current = snapshot;
    ResolvedQuota quota =
        current.hasQuota(quotaType) ? current.find(quotaType, user, client) : null;
    return quota == null
        ? Long.MAX_VALUE
        : (long) (quota.limit() * (config.windows - 1) * config.windowMs / 1000);
  }

  /**
   * Records a new connection against the per-IP creation rate.
   *
   * @return 0 if the connection is allowed; otherwise the delay in milliseconds before it is
   *     closed, in which case it is not counted
   */
  public long recordConnection(InetAddress address) {
    ClientQuotaSnapshot current = snapshot;
    ClientQuotaType quotaType = ClientQuotaType.CONNECTION_CREATION_RATE;
    ResolvedQuota quota =
        current.hasQuota(quotaType) ? current.findForAddress(address, hosts.get(address)) : null;
    if (quota == null) {
      return 0;
    }
    long nowMs = clock.monotonicMs();
    QuotaSensor sensor = sensorFor(quotaType, quota, nowMs);
    long waitMs = sensor.recordUsage(1, quota.limit(), nowMs);
    if (waitMs > 0) {
      sensor.unrecord(1, nowMs);
      sensor.onThrottled(waitMs);
    }
    return Math.min(waitMs, config.windowMs);
  }

  /** Passes the current usage of every tracked entity to the visitor. */
  public void forEachUsage(UsageVisitor visitor) {
    long nowMs = clock.monotonicMs();
    sensors.forEach((sensorKey, sensor) ->
        visitor.accept(
            sensorKey.quotaType,
            sensorKey.entity,
            sensor.perSecond(nowMs),
            sensor.tokens(nowMs),
            sensor.lastThrottleMs()));
  }

  /**
   * Adjusts the number of throttled connections: {@code delta} is 1 when throttling starts and -1
   * when it ends.
   */
  public void updateThrottledCount(ClientQuotaType quotaType, int delta) {
    throttledConnections.merge(quotaType, delta, Integer::sum);
  }

  /** Returns the number of connections currently throttled by this quota type. */
  public int throttledCount(ClientQuotaType quotaType) {
    return throttledConnections.getOrDefault(quotaType, 0);
  }

  /** Records request time used by other brokers, which is exempt from quotas. */
  public void recordExempt(double percent) {
    exemptRate.add(percent, clock.monotonicMs());
  }

  /**
   * Returns the time spent on requests that are exempt from quotas, as a percentage of one thread.
   * Measured only if a request quota is set.
   */
  public double exemptPercent() {
    return exemptRate.perSecond(clock.monotonicMs());
  }

  private QuotaSensor sensorFor(ClientQuotaType quotaType, ResolvedQuota quota, long nowMs) {
    SensorKey sensorKey = new SensorKey(quotaType, quota.entity());
    @Nullable QuotaSensor existing = sensors.get(sensorKey);
    if (existing != null) {
      return existing;
    }
    if ((sensors.size() >= EVICTION_THRESHOLD || bytes.get() >= maxBytes)
        && nowMs - lastEvictionMs >= config.windowMs) {
      lastEvictionMs = nowMs;
      evictIdleSensors(nowMs);
    }
    boolean shared = bytes.get() >= maxBytes && quota.entity().client() != null;
    return sensors.computeIfAbsent(
        shared
            ? new SensorKey(quotaType, QuotaEntity.of(quota.entity().user(), OTHER_CLIENTS))
            : sensorKey,
        added -> {
          bytes.addAndGet(added.bytes());
          return newSensor(quotaType, quota.limit(), nowMs);
        });
  }

  private void removeSensorsIf(BiPredicate<SensorKey, QuotaSensor> obsolete) {
    sensors.forEach((sensorKey, sensor) -> {
      if (obsolete.test(sensorKey, sensor) && sensors.remove(sensorKey, sensor)) {
        bytes.addAndGet(-sensorKey.bytes());
      }
    });
  }

  private QuotaSensor newSensor(ClientQuotaType quotaType, double limit, long nowMs) {
    double burstSeconds = config.mutationWindows * config.mutationWindowMs / 1000.0;
    return new QuotaSensor(
        new WindowedRate(config.windows, config.windowMs, nowMs),
        new TokenBucket(burstSeconds, limit, nowMs),
        quotaType == ClientQuotaType.CONTROLLER_MUTATION_RATE,
        nowMs);
  }

  /**
   * Removes the quota sensors that have been idle for so long that they no longer affect
   * throttling.
   */
  private void evictIdleSensors(long nowMs) {
    long windowSpanMs =
        Math.max(
            config.windows * config.windowMs, config.mutationWindows * config.mutationWindowMs);
    removeSensorsIf((sensorKey, sensor) -> nowMs - sensor.lastUsedMs() > 2 * windowSpanMs);
  }
}
