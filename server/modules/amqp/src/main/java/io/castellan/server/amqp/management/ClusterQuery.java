package io.castellan.server.amqp.management;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.connection.ConnectionInfo;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.shard.Shards;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Asks all running members at once. One that does not answer in time is left out. Thread-safe. */
final class ClusterQuery {
  private static final long PEER_TIMEOUT_MS = 3000;
  private static final long LOCAL_TIMEOUT_MS = 15_000;

  /** How long a request waits for a queue that is changing its owner. */
  private static final long FAILOVER_MS = 2000;

  private static final long RETRY_MS = 100;

  private final AmqpBroker broker;

  /** Keeps the cluster's counters from falling while a member is silent. */
  private final Map<Member, StatTotals.Rows> lastCounts = new ConcurrentHashMap<>();

  ClusterQuery(AmqpBroker broker) {
    this.broker = broker;
  }

  /** Returns the answers, in the order of the members. */
  <Q, R> CompletableFuture<Map<Member, R>> ask(PeerService<Q, R> service, Q request) {
    Map<Member, CompletableFuture<Optional<R>>> calls = new LinkedHashMap<>();
    for (Member member : broker.members().running()) {
      long timeoutMs =
          member.brokerId() == broker.self().brokerId() ? LOCAL_TIMEOUT_MS : PEER_TIMEOUT_MS;
      // The call itself times out, so that a link to a stalled node forgets it.
      calls.put(
          member,
          optional(broker.peers().link(member.brokerId()).call(service, request), timeoutMs));
    }
    return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            unused -> {
              Map<Member, R> answers = new LinkedHashMap<>();
              calls.forEach(
                  (member, call) -> call.join().ifPresent(answer -> answers.put(member, answer)));
              return answers;
            },
            BlockingTaskThreadPools.cpu());
  }

  private static <R> CompletableFuture<Optional<R>> optional(
      CompletableFuture<R> call, long timeoutMs) {
    return call.orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
        .thenApply(Optional::of)
        .exceptionally(failure -> Optional.empty());
  }

  /**
   * Returns the broker that reports a queue, or -1. Any node can count a stream, so the first does.
   */
  static int owner(AmqpBroker broker, Queue queue) {
    return queue.type() == QueueType.STREAM
        ? broker.members().running().stream().mapToInt(Member::brokerId).findFirst().orElse(-1)
        : Shards.leader(broker.cluster(), queue.shard());
  }

  /** Returns one queue's counts, unless it is unavailable. */
  static CompletableFuture<Optional<QueueStats>> stats(
      AmqpBroker broker, Queue queue, long timeoutMs) {
    return optional(broker.call(worker -> worker.queues(queue).stats(queue, false)), timeoutMs);
  }

  CompletableFuture<Optional<QueueStats>> stats(Queue queue) {
    return stats(
        broker,
        queue,
        owner(broker, queue) == broker.self().brokerId() ? LOCAL_TIMEOUT_MS : PEER_TIMEOUT_MS);
  }

  /** Returns the counts of the queues that are available, by id. */
  CompletableFuture<Map<Long, QueueStats>> queues() {
    return ask(NodeReporter.QUEUES, true)
        .thenApply(
            reports -> {
              Map<Long, QueueStats> all = new HashMap<>();
              reports
                  .values()
                  .forEach(
                      report ->
                          report.queues().forEach(queue -> all.put(queue.id(), queue.stats())));
              return all;
            });
  }

  /** Like {@link #queues()}, but gives an owner that has just taken over a moment to start. */
  CompletableFuture<Map<Long, QueueStats>> queues(List<Queue> wanted) {
    return queues(wanted, broker.clock().monotonicMs() + FAILOVER_MS);
  }

  private CompletableFuture<Map<Long, QueueStats>> queues(List<Queue> wanted, long deadlineMs) {
    return queues()
        .thenCompose(
            all -> {
              boolean starting =
                  wanted.stream()
                      .filter(
                          queue ->
                              !all.containsKey(queue.id())
                                  && !broker.definitions().isDeleted(queue.id()))
                      .anyMatch(
                          queue -> broker.cluster().liveBrokers().contains(owner(broker, queue)));
              Executor later =
                  CompletableFuture.delayedExecutor(
                      RETRY_MS, TimeUnit.MILLISECONDS, BlockingTaskThreadPools.cpu());
              return starting && broker.clock().monotonicMs() < deadlineMs
                  ? completedFuture(0).thenComposeAsync(unused -> queues(wanted, deadlineMs), later)
                  : completedFuture(all);
            });
  }

  /** Returns the ids of the single active consumers. */
  CompletableFuture<Set<Long>> activeConsumers() {
    return ask(NodeReporter.ACTIVE, true)
        .thenApply(
            reports ->
                reports.values().stream()
                    .flatMap(report -> report.ids().stream())
                    .collect(Collectors.toSet()));
  }

  /** Returns the connections, by name. */
  CompletableFuture<List<ConnectionInfo>> connections(NodeReporter.Filter filter) {
    return ask(NodeReporter.CONNECTIONS, filter)
        .thenApply(
            reports ->
                reports.values().stream()
                    .flatMap(report -> report.connections().stream())
                    .sorted(Comparator.comparing(ConnectionInfo::name))
                    .toList());
  }

  /** Returns the numbers of all but queues. {@code each} adds every connection's and channel's. */
  CompletableFuture<StatTotals> counts(boolean each) {
    return ask(NodeReporter.COUNTS, each)
        .thenApply(
            answers -> {
              StatTotals tally = new StatTotals();
              List<Member> all = broker.members().all();
              lastCounts.keySet().removeIf(run -> !all.contains(run) && !all.contains(run.ended()));
              lastCounts.entrySet().stream()
                  .filter(last -> !answers.containsKey(last.getKey()))
                  .forEach(last -> tally.add(last.getValue()));
              answers.forEach(
                  (member, rows) -> {
                    tally.add(rows);
                    lastCounts.put(
                        member,
                        new StatTotals.Rows(
                            rows.rows().stream()
                                .filter(row -> isShared(row.key().stat()))
                                .toList()));
                  });
              return tally;
            });
  }

  private static boolean isShared(StatGroup stat) {
    return stat == StatGroup.TRAFFIC || stat == StatGroup.EXCHANGE || stat == StatGroup.CHURN;
  }

  /** Returns whether a key is a queue's that exists, although it may be unavailable. */
  boolean isQueue(StatGroup.Key key) {
    return (key.stat() == StatGroup.QUEUE || key.stat() == StatGroup.LENGTHS)
        && broker.definitions().queue(key.vhost(), key.name()) != null;
  }

  /** Like {@link #counts}, with the queues' numbers. */
  CompletableFuture<StatTotals> everything(boolean each) {
    return counts(each)
        .thenCombine(
            queues(),
            (tally, queues) -> {
              queues.forEach(
                  (id, stats) -> {
                    Queue queue = broker.definitions().queue(id);
                    if (queue != null && queue.type() != QueueType.DELAY) {
                      tally.add(queue, stats);
                    }
                  });
              return tally;
            });
  }
}
