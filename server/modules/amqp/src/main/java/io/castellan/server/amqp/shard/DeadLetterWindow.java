package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.queue.QueueState;
import io.castellan.server.amqp.shard.Forwarding.Result;
import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the dead letters of a leader's queues, which take turns in a window that bounds the
 * heap.
 *
 * <p>Invariant: a stalled target holds up only the queues that send to it. Its dead letters leave
 * the window after {@link Forwarding#STALL_MS}, and by then the host defers further ones.
 *
 * <p>A dead letter stays in its source queue until the host reports the result. A failover in
 * between forwards it again, so a target may get it twice. Owned by the shard's lane.
 */
final class DeadLetterWindow {
  private static final Logger log = LoggerFactory.getLogger(DeadLetterWindow.class);
  private static final int WINDOW_BYTES = 1 << 20;

  /**
   * A large dead letter also needs a lease from the node. If it stalls, that ends after this long.
   */
  private static final long LEASE_MS = 10 * Forwarding.STALL_MS;

  /** The dead letters of one queue. */
  private static final class Source {
    final AtomicBoolean deferring = new AtomicBoolean();
    final List<Entry> deferred = new ArrayList<>();

    /** By id, the {@link Forwarding#nextOfferMs} of each dead letter that a queue has refused. */
    final Map<Long, Map<Long, Long>> nextOfferMs = new HashMap<>();

    int inFlight;

    /** Whether it sends one dead letter at a time, to learn if the stall is over. */
    boolean probing;
  }

  private static final class Flight {
    final int bytes;
    long sentMs;

    Flight(int bytes) {
      this.bytes = bytes;
    }
  }

  private final Lane lane;
  private final LeaderClock clock;
  private final ShardHost host;
  private final BlockCommitter committer;
  private final Consumer<QueueState> advance;
  private final Map<QueueState, Source> sources = new HashMap<>();
  private final Set<QueueState> waiting = new LinkedHashSet<>();
  private final Set<QueueState> retrying = new HashSet<>();
  private final Set<Flight> sent = new LinkedHashSet<>();
  private final Map<QueueState, Lease> requested = new HashMap<>();
  private final Set<Lease> leases = new HashSet<>();
  private long topologyRevision;
  private long bytes;
  private boolean warned;
  private boolean stopped;

  DeadLetterWindow(
      Lane lane,
      LeaderClock clock,
      ShardHost host,
      BlockCommitter committer,
      Consumer<QueueState> advance) {
    this.lane = lane;
    this.clock = clock;
    this.host = host;
    this.committer = committer;
    this.advance = advance;
  }

  /** See {@link QueueState.Owner#takesDeadLetter}. */
  boolean takes(QueueState queue) {
    Source source = sources.get(queue);
    if (source != null && source.probing && source.inFlight > 0) {
      return false;
    }
    int size = queue.nextDeadLetterBytes();
    // A queue that has waited for its lease does not wait for the window again.
    if (size >= MessageMemory.LARGE_BYTES
        && (bytes < WINDOW_BYTES || requested.containsKey(queue))) {
      return hasLease(queue, size);
    }
    if (bytes >= WINDOW_BYTES) {
      waiting.add(queue);
    }
    return bytes < WINDOW_BYTES;
  }

  private boolean hasLease(QueueState queue, int size) {
    if (size > host.memory().maxCopyBytes()) {
      if (!warned) {
        warned = true;
        log.warn(
            "A dead letter or delayed message is too large for this node's memory, and stays in its queue. Start the node with {} bytes={}",
            MessageMemory.optionsFor(size),
            size);
      }
      return false;
    }
    Lease earlier = requested.get(queue);
    if (earlier != null) {
      return earlier.isGranted();
    }
    Lease lease = host.memory().deadLetters.lease(size);
    requested.put(queue, lease);
    leases.add(lease);
    lease.then(
        lane,
        () -> {
          advance.accept(queue);
          if (requested.remove(queue, lease)) {
            release(lease);
          } else {
            lane.schedule(LEASE_MS, () -> release(lease));
          }
        });
    return lease.isGranted();
  }

  private void release(@Nullable Lease lease) {
    if (lease != null && leases.remove(lease)) {
      lease.close();
    }
  }

  void forward(QueueState queue, Queue from, boolean orphan, Entry entry) {
    Source source = sources.computeIfAbsent(queue, first -> new Source());
    Map<Long, Long> nextOfferMs =
        Objects.requireNonNullElseGet(source.nextOfferMs.remove(entry.id()), HashMap::new);
    QueueSettings settings = queue.settings();
    Lease lease = entry.size() < MessageMemory.LARGE_BYTES ? null : requested.remove(queue);
    Flight flight = new Flight(entry.size());
    source.inFlight++;
    bytes += flight.bytes;
    Consumer<Result> whenDone =
        result -> {
          release(lease);
          if (sent.remove(flight)) {
            bytes -= flight.bytes;
          }
          // Without a route, a dead letter waits only while its queue exists. Afterwards, nobody
          // could remove it.
          boolean owed =
              result == Result.REFUSED || (result == Result.UNROUTABLE && !queue.isClosed());
          boolean again = owed && (orphan || settings.deadLettersAtLeastOnce());
          if (result == Result.STORED
              && entry.death() != null
              && settings.deadLettersAtLeastOnce()) {
            host.deadLetterCounters().onConfirmed();
          }
          if (again && !nextOfferMs.isEmpty()) {
            source.nextOfferMs.put(entry.id(), nextOfferMs);
          }
          if (!stopped && !queue.isStopped()) {
            onForwarded(queue, source, entry, result, again);
          }
          resume();
        };
    // Invariant: a leader that was replaced during a pause releases no delayed message again. Those
    // have no death to commit, so an empty block proves that this node still leads.
    if (settings.type() == QueueType.DELAY) {
      committer.writer().begin();
    }
    // The message leaves only once its death is committed. Otherwise a failover could make it ready
    // again in its queue while the dead letter exchange has it too.
    Message[] read = new Message[1];
    committer.read(entry.location(), message -> read[0] = message);
    committer.afterCommit(() -> {
      flight.sentMs = lane.clock().monotonicMs();
      sent.add(flight);
      host.forward(
          new Forwarding(
              from, settings, read[0], entry.death(), orphan, nextOfferMs, source.deferring),
          result -> lane.execute(() -> whenDone.accept(result)));
    });
  }

  private void onForwarded(
      QueueState queue, Source source, Entry entry, Result result, boolean again) {
    long nowMs = clock.nowMs();
    if (result == Result.DEFERRED) {
      source.deferred.add(entry);
    } else {
      queue.onForwarded(entry.id(), again, result != Result.UNROUTABLE, nowMs);
      if (again) {
        retrying.add(queue);
      } else if (!queue.hasDeadLetters()) {
        retrying.remove(queue);
      }
    }
    source.probing = !source.deferred.isEmpty();
    if (--source.inFlight == 0 && source.probing) {
      queue.onDeferred(source.deferred, nowMs);
      source.deferred.clear();
      source.deferring.set(false);
    } else if (source.inFlight == 0 && source.nextOfferMs.isEmpty()) {
      sources.remove(queue);
    }
    waiting.add(queue);
  }

  private void resume() {
    while (bytes < WINDOW_BYTES && !waiting.isEmpty()) {
      QueueState next = waiting.iterator().next();
      waiting.remove(next);
      advance.accept(next);
    }
  }

  void tick() {
    long stalledMs = lane.clock().monotonicMs() - Forwarding.STALL_MS;
    for (Flight flight : sent.stream().takeWhile(oldest -> oldest.sentMs < stalledMs).toList()) {
      sent.remove(flight);
      bytes -= flight.bytes;
    }
    sources.keySet().removeIf(QueueState::isStopped);
    if (topologyRevision != host.definitions().topologyRevision()) {
      topologyRevision = host.definitions().topologyRevision();
      retrying.removeIf(queue -> !queue.hasDeadLetters());
      retrying.forEach(queue -> queue.onTopologyChanged(clock.nowMs()));
      waiting.addAll(retrying);
    }
    resume();
  }

  int retryingQueues() {
    return retrying.size();
  }

  long heapBytes() {
    return sources.values().stream()
        .mapToLong(source -> 250L * (1 + source.nextOfferMs.size()))
        .sum();
  }

  void stop() {
    stopped = true;
    leases.forEach(Lease::close);
  }
}
