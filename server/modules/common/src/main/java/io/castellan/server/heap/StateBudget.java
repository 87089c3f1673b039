package io.castellan.server.heap;

import io.castellan.server.heap.StateBudget.Scope;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The share of the heap for state that clients create. Thread-safe.
 *
 * <p>A kind of state may grow while it holds less than a multiple of the free budget, as queues do
 * in a switch's shared buffer (Choudhury and Hahne's dynamic thresholds). The largest kind
 * therefore stops first, and the others keep some room. The multiple is larger for the growth of
 * existing entries than for new ones, so existing clients outlast a flood of their own kind.
 */
public final class StateBudget {
  public static final String PROPERTY = "castellan.state.max.bytes";

  /** The share of the limit from which the log and the console warn. */
  public static final double WARNING_SHARE = 0.7;

  /** Just below the share at which the largest kind is first refused. */
  private static final double FULL_SHARE = 0.9;

  /** After a warning, the next one needs the usage to fall below this share first. */
  private static final double RECOVERED_SHARE = 0.6;

  /** The heap that an empty server needs. */
  private static final long BASE_HEAP_BYTES = 24 << 20;

  private static final long MIN_LIMIT_BYTES = 4 << 20;
  private static final int NEW_FACTOR = 16;
  private static final int GROWTH_FACTOR = 64;

  /**
   * Each kind may always hold the limit divided by this, even if the data on disk exceeds the
   * limit. Otherwise nobody could open a session to delete that data.
   */
  private static final int RESERVE_DIVISOR = 64;

  /** All servers in the process share this budget, as they share the heap. */
  public static final StateBudget PROCESS =
      new StateBudget(Long.getLong(PROPERTY, limitFor(Runtime.getRuntime().maxMemory())));

  private static final Logger log = LoggerFactory.getLogger(StateBudget.class);

  private record Usage(AtomicLong bytes, AtomicLong refusals) {}

  private final long limit;
  private final AtomicLong total = new AtomicLong();
  private final Map<StateKind, Usage> kinds = new EnumMap<>(StateKind.class);
  private final AtomicBoolean warned = new AtomicBoolean();

  public StateBudget(long limit) {
    this.limit = limit;
    for (StateKind kind : StateKind.values()) {
      kinds.put(kind, new Usage(new AtomicLong(), new AtomicLong()));
    }
  }

  /** Returns the default limit. The other half is for requests, caches and the collector. */
  static long limitFor(long heapBytes) {
    return Math.max(MIN_LIMIT_BYTES, (heapBytes - BASE_HEAP_BYTES) / 2);
  }

  /** Returns an {@code -Xmx} in MiB with which this much state stays below the warning. */
  public static long heapMibFor(long stateBytes) {
    // The Serial collector does not count one survivor space, a thirtieth, as usable heap.
    double bytes = (2 * stateBytes / WARNING_SHARE + BASE_HEAP_BYTES) * 30 / 29;
    return 64 * (long) Math.ceil(bytes / (64 << 20));
  }

  /** Opens an empty account. Its owner closes it when it drops the state. */
  public Account open(StateKind kind) {
    return new Account(kind, null);
  }

  /** Opens a scope for the accounts of one server. */
  public Scope scope() {
    return new Scope();
  }

  /** Returns a scope that admits everything and is counted nowhere else. */
  public static Scope unlimited() {
    return new StateBudget(Long.MAX_VALUE).scope();
  }

  public long limit() {
    return limit;
  }

  public long used() {
    return total.get();
  }

  public long used(StateKind kind) {
    return usage(kind).bytes.get();
  }

  /** Returns whether new state is refused, or is about to be. */
  public boolean isFull() {
    return used() >= limit * FULL_SHARE;
  }

  /** Returns the bytes that can be added without a warning. */
  public long room() {
    return Math.max(0, (long) (limit * WARNING_SHARE) - used());
  }

  /** Returns how often this kind of state was refused room. */
  public long refusals(StateKind kind) {
    return usage(kind).refusals.get();
  }

  /** Returns the kind that holds the most. */
  public StateKind largest() {
    StateKind largest = StateKind.GROUPS;
    for (StateKind kind : StateKind.values()) {
      if (used(kind) > used(largest)) {
        largest = kind;
      }
    }
    return largest;
  }

  /** Returns whether there is room for a new entry, such as a group. Logs and counts a refusal. */
  public boolean admitsNew(StateKind kind, long bytes) {
    return admits(kind, bytes, NEW_FACTOR);
  }

  /** Returns whether an existing entry may grow by this much. Logs and counts a refusal. */
  public boolean admitsGrowth(StateKind kind, long bytes) {
    return admits(kind, bytes, GROWTH_FACTOR);
  }

  private boolean admits(StateKind kind, long bytes, int factor) {
    long wanted = used(kind) + bytes;
    if (bytes <= 0
        || wanted <= limit / RESERVE_DIVISOR
        || wanted / factor <= limit - used() - bytes) {
      return true;
    }
    // A refused client retries, so log only the 1st, 2nd, 4th, ... refusal.
    long count = usage(kind).refusals.incrementAndGet();
    if (Long.bitCount(count) == 1) {
      log.warn(
          "Refused to store more {} because the heap has no room for them. Raise -Xmx or -D{}, or delete state that is no longer needed refusals={} largest={} usedMb={} limitMb={}",
          kind.label(),
          PROPERTY,
          count,
          largest().label(),
          used() >> 20,
          limit >> 20);
    }
    return false;
  }

  private Usage usage(StateKind kind) {
    return Objects.requireNonNull(kinds.get(kind));
  }

  private void add(StateKind kind, long delta) {
    usage(kind).bytes.addAndGet(delta);
    long now = total.addAndGet(delta);
    if (warned.get()) {
      if (now < limit * RECOVERED_SHARE) {
        warned.set(false);
      }
    } else if (now >= limit * WARNING_SHARE && !warned.getAndSet(true)) {
      log.warn(
          "State that clients created has filled {}% of its share of the heap. Near 100%, new state"
              + " is refused. Raise -Xmx, or delete state that is no longer needed largest={} usedMb={} limitMb={}",
          100 * now / Math.max(1, limit), largest().label(), now >> 20, limit >> 20);
    }
  }

  /**
   * The accounts of one server, whose owners just stop with their threads. Closing the scope
   * afterwards returns all their bytes. Thread-safe.
   */
  public final class Scope implements AutoCloseable {
    private final Map<StateKind, AtomicLong> held = new ConcurrentHashMap<>();
    private volatile boolean closed;

    private Scope() {}

    public StateBudget budget() {
      return StateBudget.this;
    }

    public long used(StateKind kind) {
      AtomicLong bytes = held.get(kind);
      return bytes == null ? 0 : bytes.get();
    }

    /** See {@link StateBudget#open}. */
    public Account open(StateKind kind) {
      return new Account(kind, this);
    }

    private void add(StateKind kind, long delta) {
      if (!closed) {
        held.computeIfAbsent(kind, _ -> new AtomicLong()).addAndGet(delta);
        StateBudget.this.add(kind, delta);
      }
    }

    @Override
    public void close() {
      closed = true;
      held.forEach((kind, bytes) -> StateBudget.this.add(kind, -bytes.getAndSet(0)));
    }
  }

  /** What one owner holds of one kind of state. Belongs to that owner's thread. */
  public final class Account implements AutoCloseable {
    private final StateKind kind;
    private final @Nullable Scope scope;
    private long bytes;
    private boolean closed;

    private Account(StateKind kind, @Nullable Scope scope) {
      this.kind = kind;
      this.scope = scope;
    }

    /** See {@link StateBudget#admitsNew}. */
    public boolean admitsNew(long moreBytes) {
      return StateBudget.this.admitsNew(kind, moreBytes);
    }

    /** See {@link StateBudget#admitsGrowth}. */
    public boolean admitsGrowth(long moreBytes) {
      return StateBudget.this.admitsGrowth(kind, moreBytes);
    }

    /** Counts a change, which may be negative. It is never refused. */
    public void add(long delta) {
      if (delta != 0 && !closed) {
        bytes += delta;
        if (scope == null) {
          StateBudget.this.add(kind, delta);
        } else {
          scope.add(kind, delta);
        }
      }
    }

    public void set(long newBytes) {
      add(newBytes - bytes);
    }

    public long bytes() {
      return bytes;
    }

    /** Returns all bytes to the budget. Later changes are ignored. */
    @Override
    public void close() {
      set(0);
      closed = true;
    }
  }
}
