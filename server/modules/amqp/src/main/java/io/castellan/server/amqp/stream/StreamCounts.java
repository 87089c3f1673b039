package io.castellan.server.amqp.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.peer.PeerService;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Counts the consumers of streams on this node, and asks the others for theirs. Thread-safe. */
final class StreamCounts {
  public record Counts(long consumers, long unacked, long delivered, long acked) {
    static final Counts NONE = new Counts(0, 0, 0, 0);

    Counts plus(Counts other) {
      return new Counts(
          consumers + other.consumers,
          unacked + other.unacked,
          delivered + other.delivered,
          acked + other.acked);
    }
  }

  /** One stream's counts on this node. */
  static final class Local {
    final LongAdder consumers = new LongAdder();
    final LongAdder unacked = new LongAdder();
    final LongAdder delivered = new LongAdder();
    final LongAdder acked = new LongAdder();
  }

  private static final PeerService<Long, Counts> COUNT =
      PeerService.of("stream-counts", Long.class, Counts.class);
  private static final long TIMEOUT_MS = 2000;

  private final AmqpBroker broker;
  private final Map<Long, Local> byQueue = new ConcurrentHashMap<>();

  StreamCounts(AmqpBroker broker) {
    this.broker = broker;
    broker.peers().serve(COUNT, (link, queueId) -> completedFuture(here(queueId)));
  }

  Local local(long queueId) {
    return byQueue.computeIfAbsent(queueId, id -> new Local());
  }

  void removeDeleted() {
    byQueue.keySet().removeIf(broker.definitions()::isDeleted);
  }

  private Counts here(long queueId) {
    Local local = byQueue.get(queueId);
    return local == null
        ? Counts.NONE
        : new Counts(
            local.consumers.sum(), local.unacked.sum(), local.delivered.sum(), local.acked.sum());
  }

  /** Returns the sum over the nodes that answer. It completes on any thread. */
  CompletableFuture<Counts> total(long queueId) {
    return broker.members().running().stream()
        .map(member ->
            broker
                .peers()
                .link(member.brokerId())
                .call(COUNT, queueId)
                .exceptionally(failure -> Counts.NONE)
                .completeOnTimeout(Counts.NONE, TIMEOUT_MS, TimeUnit.MILLISECONDS))
        .reduce(completedFuture(Counts.NONE), (sum, next) -> sum.thenCombine(next, Counts::plus));
  }
}
