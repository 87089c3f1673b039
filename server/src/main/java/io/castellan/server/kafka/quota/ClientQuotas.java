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
 * Holds clients to their limits: counts what they use, and says how long they have to wait. Any
 * thread. Costs a look at a field where nobody is limited.
 */
public final class ClientQuotas {
  /**
   * Over which times usage is measured.
   *
   * @param windows {@code quota.window.num}
   * @param windowMs {@code quota.window.size.seconds}
   * @param mutationWindows {@code controller.quota.window.num}
   * @param mutationWindowMs {@code controller.quota.window.size.seconds}
   */
  public record Settings(int windows, long windowMs, int mutationWindows, long mutationWindowMs) {
    /** Stock's defaults. */
    public static final Settings DEFAULT = new Settings(11, 1000, 11, 1000);
  }

  /** Told what somebody uses of a limit. */
  public interface Reader {
    /**
     * One limit of somebody who has used some of it lately.
     *
     * @param perSecond how much of it
     * @param tokens how much more he may use at once, where stock counts in tokens; else 0
     * @param heldMs for how long he was last made to wait
     */
    void accept(QuotaKey key, QuotaEntity whose, double perSecond, double tokens, long heldMs);
  }

  private record Place(QuotaKey key, QuotaEntity whose) {
    int bytes() {
      String client = whose.client();
      return ALLOWANCE_BYTES + (client == null ? 0 : 2 * client.length());
    }
  }

  /** Beyond so many, those that are not used any more are looked for when new ones come. */
  private static final int MANY = 1024;

  /** Stands for the client ids that came when there was no memory for more. */
  static final String OTHER_CLIENTS = "<others>";

  /** An estimate of the heap that an allowance takes without its client id. */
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
   * @param fallback the limits of each client id for which the cluster has none
   * @param clock for the rates
   */
  public ClientQuotas(Settings settings, Map<QuotaKey, Double> fallback, Clock clock) {
    this(settings, fallback, clock, Runtime.getRuntime().maxMemory() / 32);
  }

  /**
   * @param maxBytes the heap for allowances; clients choose their ids, so there is no end of them
   */
  ClientQuotas(Settings settings, Map<QuotaKey, Double> fallback, Clock clock, long maxBytes) {
    this.maxBytes = maxBytes;
    this.fallback = Map.copyOf(fallback);
    this.rules = QuotaRules.NONE.above(fallback);
    this.settings = settings;
    this.clock = clock;
    this.exempt = new WindowedRate(settings.windows, settings.windowMs, clock.monotonicMs());
  }

  /** Nobody is limited. */
  public static ClientQuotas none() {
    return new ClientQuotas(Settings.DEFAULT, Map.of(), Clock.SYSTEM);
  }

  /** Other limits from now on. */
  public void update(QuotaRules ofCluster) {
    QuotaRules changed = ofCluster.above(fallback);
    rules = changed;
    forgetIf((place, allowance) -> !changed.limit(place.key));
  }

  /**
   * Who the hosts are that have limits by their names.
   *
   * @param known their names by their addresses
   */
  public void know(Map<InetAddress, String> known) {
    hosts = known;
  }

  /** Whether anybody at all is limited in this. */
  public boolean limit(QuotaKey key) {
    return rules.limit(key);
  }

  /**
   * A user's client has used something.
   *
   * @param user who has proved to be it
   * @param client the client's name for itself
   * @param amount how much; 0 only asks
   * @return how long the client has to wait, in milliseconds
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
    // As in stock: threads' time is a matter of moments, and is not made up for over minutes.
    long boundMs = key == QuotaKey.REQUEST_PERCENTAGE ? settings.windowMs : Integer.MAX_VALUE;
    long heldMs = Math.min(waitMs, boundMs);
    allowance.onHeld(heldMs);
    return (int) heldMs;
  }

  /** What was counted as used was not used after all. */
  public void giveBack(QuotaKey key, String user, String client, double amount) {
    Limit limit = rules.find(key, user, client);
    if (limit != null) {
      long nowMs = clock.monotonicMs();
      allowance(key, limit, nowMs).giveBack(amount, nowMs);
    }
  }

  /** The most that a client can use at once without having to wait in any case. */
  public long mostAtOnce(QuotaKey key, String user, String client) {
    QuotaRules now = rules;
    Limit limit = now.limit(key) ? now.find(key, user, client) : null;
    return limit == null
        ? Long.MAX_VALUE
        : (long) (limit.limit() * (settings.windows - 1) * settings.windowMs / 1000);
  }

  /**
   * A connection has come from an address.
   *
   * @return 0 when it may stay; else how long to leave it unanswered before it is closed, in
   *     milliseconds, and it is not counted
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

  /** Tell who uses how much. */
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

  /** A connection is not read from for a while, because of a limit; {@code by} is -1 at the end. */
  public void onHeld(QuotaKey key, int by) {
    held.merge(key, by, Integer::sum);
  }

  /** How many connections are not read from now because of a limit. */
  public int heldCount(QuotaKey key) {
    return held.getOrDefault(key, 0);
  }

  /** A broker has used threads' time, which no limit holds back. */
  public void useExempt(double percent) {
    exempt.add(percent, clock.monotonicMs());
  }

  /** How much of a thread's time brokers use, in hundredths, where anybody's is limited. */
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

  /** Who has used nothing for so long begins anew as he would have gone on. */
  private void forgetIdle(long nowMs) {
    long keptMs =
        Math.max(
            settings.windows * settings.windowMs,
            settings.mutationWindows * settings.mutationWindowMs);
    forgetIf((place, each) -> nowMs - each.usedMs() > 2 * keptMs);
  }
}
