package io.castellan.server.kafka.quota;

import io.castellan.server.kafka.quota.QuotaRules.Limit;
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
public final class ClientQuotas {
  /**
   * The windows over which usage is measured.
   *
   * @param windows {@code quota.window.num}
   * @param windowMs {@code quota.window.size.seconds}
   * @param mutationWindows {@code controller.quota.window.num}
   * @param mutationWindowMs {@code controller.quota.window.size.seconds}
   */
  public record Settings(int windows, long windowMs, int mutationWindows, long mutationWindowMs) {
    /** Apache Kafka's defaults. */
    public static final Settings DEFAULT = new Settings(11, 1000, 11, 1000);
  }

  /** Receives the usage of each quota entity. */
  public interface Reader {
    /**
     * Accepts an entity's recent usage of one quota.
     *
     * @param perSecond the measured rate
     * @param tokens the tokens available for a token bucket quota, otherwise 0
     * @param throttleMs the most recent throttle time
     */
    void accept(QuotaKey key, QuotaEntity whose, double perSecond, double tokens, long heldMs);
  }

  private record Place(QuotaKey key, QuotaEntity whose) {
    int bytes() {
      String client = whose.client();
      return ALLOWANCE_BYTES + (client == null ? 0 : 2 * client.length());
    }
  }

  /** Above this number of sensors, creating one triggers the eviction of idle ones. */
  private static final int MANY = 1024;

  /** The shared client ID for clients that arrive after the sensor memory is exhausted. */
  static final String OTHER_CLIENTS = "<others>";

  /** Estimated heap size of a sensor, excluding its client ID. */
  private static final int ALLOWANCE_BYTES = 512;

  private final long maxBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final Settings settings;
  private final Map<QuotaKey, Double> fallback;
  private final Clock clock;
  private final ConcurrentHashMap<Place, Allowance> allowances = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<QuotaKey, Integer> held = new ConcurrentHashMap<>();
  private final WindowedRate exempt;
  private volatile QuotaRules rules;
  private volatile Map<InetAddress, String> hosts = Map.of();
  private volatile long lookedMs;

  /**
   * Creates the manager.
   *
   * @param defaultQuotas the quotas for each client ID that has none in the cluster config
   */
  public ClientQuotas(Settings settings, Map<QuotaKey, Double> fallback, Clock clock) {
    this(settings, fallback, clock, Runtime.getRuntime().maxMemory() / 32);
  }

  /**
   * Creates the manager with a memory limit.
   *
   * @param maxBytes the heap available for sensors, which must be bounded because clients choose
   *     their IDs
   */
  ClientQuotas(Settings settings, Map<QuotaKey, Double> fallback, Clock clock, long maxBytes) {
    this.maxBytes = maxBytes;
    this.fallback = Map.copyOf(fallback);
    this.rules = QuotaRules.NONE.above(fallback);
    this.settings = settings;
    this.clock = clock;
    this.exempt = new WindowedRate(settings.windows, settings.windowMs, clock.monotonicMs());
  }

  /** Returns a manager without quotas. */
  public static ClientQuotas none() {
    return new ClientQuotas(Settings.DEFAULT, Map.of(), Clock.SYSTEM);
  }

  /** Replaces the quotas from the cluster config. */
  public void update(QuotaRules ofCluster) {
    QuotaRules changed = ofCluster.above(fallback);
    rules = changed;
    forgetIf((place, allowance) -> !changed.limit(place.key));
  }

  /**
   * Sets the resolved addresses of the hosts that have quotas by name.
   *
   * @param known the host names by address
   */
  public void know(Map<InetAddress, String> known) {
    hosts = known;
  }

  /** Returns whether any entity has a quota of this type. */
  public boolean limit(QuotaKey key) {
    return rules.limit(key);
  }

  /**
   * Records a client's usage.
   *
   * @param user the authenticated principal's name
   * @param client the client ID
   * @param amount the usage; 0 only checks the quota
   * @return the throttle time in milliseconds
   */
  public int use(QuotaKey key, String user, String client, double amount) {
    QuotaRules now = rules;
    Limit limit = now.limit(key) ? now.find(key, user, client) : null;
    if (limit == null) {
      return 0;
    }
    long nowMs = clock.monotonicMs();
    Allowance allowance = allowance(key, limit, nowMs);
    long waitMs =
        amount == 0
            ? allowance.overMs(limit.limit(), nowMs)
            : allowance.use(amount, limit.limit(), nowMs);
    if (waitMs <= 0) {
      return 0;
    }
    // As in Apache Kafka, request time throttling is capped at one window.
    long boundMs = key == QuotaKey.REQUEST_PERCENTAGE ? settings.windowMs : Integer.MAX_VALUE;
    long heldMs = Math.min(waitMs, boundMs);
    allowance.onHeld(heldMs);
    return (int) heldMs;
  }

  /** Reverts usage that was recorded but did not happen. */
  public void giveBack(QuotaKey key, String user, String client, double amount) {
    Limit limit = rules.find(key, user, client);
    if (limit != null) {
      long nowMs = clock.monotonicMs();
      allowance(key, limit, nowMs).giveBack(amount, nowMs);
    }
  }

  /**
   * Returns the largest amount that a client can use at once without being throttled for certain.
   */
  public long mostAtOnce(QuotaKey key, String user, String client) {
    QuotaRules now = rules;
    Limit limit = now.limit(key) ? now.find(key, user, client) : null;
    return limit == null
        ? Long.MAX_VALUE
        : (long) (limit.limit() * (settings.windows - 1) * settings.windowMs / 1000);
  }

  /**
   * Records a new connection against the per-IP creation rate.
   *
   * @return 0 if the connection is allowed; otherwise the delay in milliseconds before it is
   *     closed, in which case it is not counted
   */
  public long connect(InetAddress address) {
    QuotaRules now = rules;
    QuotaKey key = QuotaKey.CONNECTION_CREATION_RATE;
    Limit limit = now.limit(key) ? now.ofAddress(address, hosts.get(address)) : null;
    if (limit == null) {
      return 0;
    }
    long nowMs = clock.monotonicMs();
    Allowance allowance = allowance(key, limit, nowMs);
    long waitMs = allowance.use(1, limit.limit(), nowMs);
    if (waitMs > 0) {
      allowance.giveBack(1, nowMs);
      allowance.onHeld(waitMs);
    }
    return Math.min(waitMs, settings.windowMs);
  }

  /** Passes the current usage of every tracked entity to the visitor. */
  public void read(Reader reader) {
    long nowMs = clock.monotonicMs();
    allowances.forEach(
        (place, allowance) ->
            reader.accept(
                place.key,
                place.whose,
                allowance.perSecond(nowMs),
                allowance.tokens(nowMs),
                allowance.heldMs()));
  }

  /**
   * Adjusts the number of throttled connections: {@code delta} is 1 when throttling starts and -1
   * when it ends.
   */
  public void onHeld(QuotaKey key, int by) {
    held.merge(key, by, Integer::sum);
  }

  /** Returns the number of connections currently throttled by this quota type. */
  public int heldCount(QuotaKey key) {
    return held.getOrDefault(key, 0);
  }

  /** Records request time used by other brokers, which is exempt from quotas. */
  public void useExempt(double percent) {
    exempt.add(percent, clock.monotonicMs());
  }

  /**
   * Returns the exempt request time as a percentage of one thread. Measured only if a request quota
   * is set.
   */
  public double exemptPercent() {
    return exempt.perSecond(clock.monotonicMs());
  }

  private Allowance allowance(QuotaKey key, Limit limit, long nowMs) {
    Place place = new Place(key, limit.whose());
    @Nullable Allowance known = allowances.get(place);
    if (known != null) {
      return known;
    }
    if ((allowances.size() >= MANY || bytes.get() >= maxBytes)
        && nowMs - lookedMs >= settings.windowMs) {
      lookedMs = nowMs;
      forgetIdle(nowMs);
    }
    boolean shared = bytes.get() >= maxBytes && limit.whose().client() != null;
    return allowances.computeIfAbsent(
        shared ? new Place(key, QuotaEntity.of(limit.whose().user(), OTHER_CLIENTS)) : place,
        added -> {
          bytes.addAndGet(added.bytes());
          return fresh(key, limit.limit(), nowMs);
        });
  }

  private void forgetIf(BiPredicate<Place, Allowance> obsolete) {
    allowances.forEach(
        (place, allowance) -> {
          if (obsolete.test(place, allowance) && allowances.remove(place, allowance)) {
            bytes.addAndGet(-place.bytes());
          }
        });
  }

  private Allowance fresh(QuotaKey key, double limit, long nowMs) {
    double burstSeconds = settings.mutationWindows * settings.mutationWindowMs / 1000.0;
    return new Allowance(
        new WindowedRate(settings.windows, settings.windowMs, nowMs),
        new TokenBucket(burstSeconds, limit, nowMs),
        key == QuotaKey.CONTROLLER_MUTATION_RATE,
        nowMs);
  }

  /** Removes sensors that have been idle so long that a new one would behave the same. */
  private void forgetIdle(long nowMs) {
    long keptMs =
        Math.max(
            settings.windows * settings.windowMs,
            settings.mutationWindows * settings.mutationWindowMs);
    forgetIf((place, each) -> nowMs - each.usedMs() > 2 * keptMs);
  }
}
