package io.castellan.server.amqp.management;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.management.NodeReporter.QueueChanges;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.shard.ShardReport;
import io.castellan.server.amqp.shard.Shards;
import io.castellan.server.lane.Failures;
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
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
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
    return ask(member -> call(member, service, request));
  }

  private <R> CompletableFuture<Map<Member, R>> ask(
      Function<Member, CompletableFuture<R>> question) {
    Map<Member, CompletableFuture<Optional<R>>> calls = new LinkedHashMap<>();
    for (Member member : broker.members().running()) {
      calls.put(member, optional(question.apply(member)));
    }
    return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            _ -> {
              Map<Member, R> answers = new LinkedHashMap<>();
              calls.forEach(
                  (member, call) -> call.join().ifPresent(answer -> answers.put(member, answer)));
              return answers;
            },
            BlockingTaskThreadPools.cpu());
  }

  private <Q, R> CompletableFuture<R> call(Member member, PeerService<Q, R> service, Q request) {
    long timeoutMs =
        member.brokerId() == broker.self().brokerId() ? LOCAL_TIMEOUT_MS : PEER_TIMEOUT_MS;
    // The call itself times out, so that a link to a stalled node forgets it.
    return broker
        .peers()
        .link(member.brokerId())
        .call(service, request)
        .orTimeout(timeoutMs, TimeUnit.MILLISECONDS);
  }

  private static <R> CompletableFuture<Optional<R>> optional(CompletableFuture<R> call) {
    return call.thenApply(Optional::of).exceptionally(failure -> Optional.empty());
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
    return optional(
        broker
            .call(worker -> worker.queues(queue).stats(queue, false))
            .orTimeout(timeoutMs, TimeUnit.MILLISECONDS));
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
        .thenApply(reports -> {
          Map<Long, QueueStats> all = new HashMap<>();
          reports.values().forEach(report -> all.putAll(report.byId()));
          return all;
        });
  }

  /** Like {@link #queues()}, but gives an owner that has just taken over a moment to start. */
  CompletableFuture<Map<Long, QueueStats>> queues(List<Queue> wanted) {
    return queues(wanted, broker.clock().monotonicMs() + FAILOVER_MS);
  }

  private CompletableFuture<Map<Long, QueueStats>> queues(List<Queue> wanted, long deadlineMs) {
    return queues()
        .thenCompose(all -> {
          boolean starting =
              wanted.stream()
                  .filter(queue ->
                      !all.containsKey(queue.id()) && !broker.definitions().isDeleted(queue.id()))
                  .anyMatch(queue -> broker.cluster().liveBrokers().contains(owner(broker, queue)));
          Executor later =
              CompletableFuture.delayedExecutor(
                  RETRY_MS, TimeUnit.MILLISECONDS, BlockingTaskThreadPools.cpu());
          return starting && broker.clock().monotonicMs() < deadlineMs
              ? completedFuture(0).thenComposeAsync(_ -> queues(wanted, deadlineMs), later)
              : completedFuture(all);
        });
  }

  /** Returns the ids of the single active consumers. */
  CompletableFuture<Set<Long>> activeConsumers() {
    return ask(NodeReporter.ACTIVE, true)
        .thenApply(reports ->
            reports.values().stream()
                .flatMap(report -> report.ids().stream())
                .collect(Collectors.toSet()));
  }

  /** Returns the connections, by name. */
  CompletableFuture<List<ConnectionInfo>> connections(NodeReporter.Filter filter) {
    return ask(NodeReporter.CONNECTIONS, filter)
        .thenApply(reports ->
            reports.values().stream()
                .flatMap(report -> report.connections().stream())
                .sorted(Comparator.comparing(ConnectionInfo::name))
                .toList());
  }

  /** Returns the numbers of all but queues. {@code each} adds every connection's and channel's. */
  CompletableFuture<StatTotals> counts(boolean each) {
    return ask(NodeReporter.COUNTS, each)
        .thenApply(answers -> {
          StatTotals tally = new StatTotals();
          List<Member> all = broker.members().all();
          lastCounts.keySet().removeIf(run -> !all.contains(run) && !all.contains(run.ended()));
          lastCounts.entrySet().stream()
              .filter(last -> !answers.containsKey(last.getKey()))
              .forEach(last -> tally.add(last.getValue()));
          answers.forEach((member, rows) -> {
            tally.add(rows);
            lastCounts.put(
                member,
                new StatTotals.Rows(
                    rows.rows().stream().filter(row -> isShared(row.key().stat())).toList()));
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

  /** Returns the numbers of the cluster, its vhosts and its exchanges. */
  CompletableFuture<StatTotals> totals() {
    return counts(false)
        .thenCombine(ask(member -> changes(member, QueueChanges.NONE)), this::addQueues);
  }

  /**
   * Returns the numbers of all objects, except for queues that have not changed.
   *
   * @param cursors how far each member has reported its changes. This moves them on
   */
  CompletableFuture<StatTotals> sample(Map<Member, Long> cursors) {
    return counts(true)
        .thenCombine(
            ask(member -> changes(member, cursors.getOrDefault(member, QueueChanges.ALL))),
            (tally, answers) -> {
              cursors.clear();
              answers.forEach((member, changes) -> cursors.put(member, changes.cursor()));
              return addQueues(tally, answers);
            });
  }

  private CompletableFuture<QueueChanges> changes(Member member, long cursor) {
    // Releases up to 0.4 refuse the call, and can only list all their queues.
    return call(member, NodeReporter.CHANGES, cursor)
        .exceptionallyCompose(failure ->
            Failures.cause(failure) instanceof TimeoutException
                ? CompletableFuture.failedFuture(failure)
                : call(member, NodeReporter.QUEUES, true)
                    .thenApplyAsync(
                        all ->
                            new QueueChanges(
                                QueueChanges.ALL, ShardReport.of(broker.definitions(), all.byId())),
                        BlockingTaskThreadPools.cpu()));
  }

  private StatTotals addQueues(StatTotals tally, Map<Member, QueueChanges> answers) {
    // While a shard moves, two nodes may report it.
    Map<ShardId, ShardReport> shards = new HashMap<>();
    answers
        .values()
        .forEach(node -> node.shards().forEach(shard -> shards.put(shard.shard(), shard)));
    for (ShardReport shard : shards.values()) {
      for (ShardReport.Total total : shard.totals()) {
        tally.addToVhost(StatGroup.LENGTHS, total.vhost(), StatGroup.lengths(total.stats()));
      }
      for (ShardReport.Changed changed : shard.changed()) {
        Queue queue = broker.definitions().queue(changed.queue());
        if (queue != null && queue.type() != QueueType.DELAY) {
          tally.add(queue, changed.stats());
        }
      }
    }
    return tally;
  }
}
