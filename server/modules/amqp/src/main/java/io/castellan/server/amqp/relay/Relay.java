package io.castellan.server.amqp.relay;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.client.Subscription;
import io.castellan.server.amqp.client.Subscription.Delivery;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Event.Status;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.relay.QueueClient.Receipt;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.castellan.server.amqp.shard.ShardApi;
import io.castellan.server.logs.LogCluster;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/** The client of classic and quorum queues. It keeps a session with each shard that it has used. */
public final class Relay implements QueueClient {
  final EventLoop loop;
  final LogCluster cluster;
  final PeerLinks peers;
  final Definitions definitions;
  final MessageMemory memory;

  private final Sessions registry;
  private final Map<ShardId, ShardSession> sessions = new HashMap<>();

  /** What the queues of one operation have in common. */
  private record Target(ShardSession session, boolean atMostOnce) {}

  /** Hands the responses that a node receives to the sessions of all its loops. Thread-safe. */
  public static final class Sessions {
    private static final PeerService<ShardId, Ids> LIST =
        PeerService.of("sessions", ShardId.class, Ids.class);
    private static final long LIST_TIMEOUT_MS = 5000;

    private final PeerLinks peers;
    private final Map<Long, ShardSession> byId = new ConcurrentHashMap<>();

    /** The ids of a node's sessions with one shard. */
    record Ids(List<Long> ids) {}

    public Sessions(PeerLinks peers) {
      this.peers = peers;
      peers.serve(
          LIST,
          (link, shard) ->
              CompletableFuture.completedFuture(
                  new Ids(
                      byId.values().stream()
                          .filter(session -> session.shard.equals(shard))
                          .map(session -> session.id)
                          .toList())));
      peers.receive(
          ShardApi.RESPONSE,
          (link, response) -> {
            ShardSession session = byId.get(response.session());
            if (session != null) {
              session.receive(response);
            }
          });
    }

    /**
     * Asks nodes for their sessions with a shard. A node that does not answer counts as having
     * none.
     */
    public CompletableFuture<Set<Long>> find(ShardId shard, List<Integer> nodes) {
      Set<Long> all = ConcurrentHashMap.newKeySet();
      return CompletableFuture.allOf(
              nodes.stream()
                  .map(node ->
                      peers
                          .link(node)
                          .call(LIST, shard)
                          .thenAccept(found -> all.addAll(found.ids())))
                  .toArray(CompletableFuture<?>[]::new))
          .orTimeout(LIST_TIMEOUT_MS, TimeUnit.MILLISECONDS)
          .handle((_, failure) -> Set.copyOf(all));
    }
  }

  public Relay(
      EventLoop loop,
      LogCluster cluster,
      PeerLinks peers,
      Definitions definitions,
      Sessions registry,
      MessageMemory memory) {
    this.loop = loop;
    this.cluster = cluster;
    this.peers = peers;
    this.definitions = definitions;
    this.registry = registry;
    this.memory = memory;
  }

  private ShardSession session(Queue queue) {
    ShardSession session = sessions.get(queue.shard());
    if (session == null) {
      session = new ShardSession(this, queue.shard());
      sessions.put(queue.shard(), session);
      registry.byId.put(session.id, session);
    }
    return session;
  }

  /** Follows changes of leaders, links and members. */
  public void check() {
    for (ShardSession session : List.copyOf(sessions.values())) {
      if (session.isOrphan()) {
        sessions.remove(session.shard);
        registry.byId.remove(session.id);
        session.abandon();
      } else {
        session.check();
      }
    }
  }

  @Override
  public void publish(List<Queue> queues, Message message, Confirm confirm) {
    if (queues.size() == 1 && queues.get(0).type() != QueueType.DELAY) {
      Queue only = queues.get(0);
      session(only)
          .publish(
              new Op.Publish(List.of(only.id()), message), confirm, isAtMostOnce(only, message));
      return;
    }
    Map<Target, List<Long>> byTarget = new HashMap<>();
    for (Queue queue : queues) {
      if (queue.type() == QueueType.DELAY) {
        session(queue)
            .send(
                new Op.Publish(
                    List.of(queue.id()), message.withTtl(ExchangeRouter.delayMs(message))),
                confirm);
      } else {
        byTarget
            .computeIfAbsent(
                new Target(session(queue), isAtMostOnce(queue, message)),
                first -> new ArrayList<>())
            .add(queue.id());
      }
    }
    byTarget.forEach((target, ids) ->
        target.session.publish(new Op.Publish(ids, message), confirm, target.atMostOnce));
  }

  /** MQTT delivers a message with QoS 0 at most once, whatever QoS its subscription has. */
  private static boolean isAtMostOnce(Queue queue, Message message) {
    boolean qos0 = message.origin() != null && !message.persistent() && !message.hasDied();
    return queue.atMostOnce() || (qos0 && queue.isExclusive());
  }

  @Override
  public CompletableFuture<Subscription> consume(Queue queue, Options options, Receiver receiver) {
    ShardSession session = session(queue);
    RelayConsumer consumer = new RelayConsumer(session, queue.id(), options, receiver);
    return request(
        queue,
        consumer.op(),
        (stats, deliveries) -> {
          session.consumers.put(consumer.id, consumer);
          return consumer;
        });
  }

  @Override
  public CompletableFuture<Optional<Delivery>> get(Queue queue, MemoryPool turn) {
    return request(queue, new Op.Get(queue.id()), (stats, got) -> got)
        .thenCompose(got ->
            got.isEmpty() ? completedFuture(Optional.empty()) : take(queue, got.get(0), turn));
  }

  private CompletableFuture<Optional<Delivery>> take(
      Queue queue, Event.Deliver event, MemoryPool turn) {
    ShardSession session = session(queue);
    Receipt receipt = session.hold(queue.id(), 0, event);
    return BodyFetch.start(session, queue.id(), event, turn)
        .whenComplete((message, failure) -> {
          if (failure != null || message.isEmpty()) {
            receipt.settle(Outcome.RELEASE, null);
          }
        })
        .thenCompose(message ->
            message.isEmpty()
                ? get(queue, turn)
                : completedFuture(
                    Optional.of(ShardSession.delivery(event, message.get(), receipt))));
  }

  @Override
  public CompletableFuture<List<Message>> peek(Queue queue, int count, long offset) {
    MemoryPool turn = new MemoryPool(0);
    return request(
            queue,
            new Op.Peek(queue.id(), count),
            (stats, seen) ->
                seen.stream()
                    .map(event -> BodyFetch.start(session(queue), queue.id(), event, turn))
                    .toList())
        .thenCompose(bodies ->
            CompletableFuture.allOf(bodies.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> bodies.stream().flatMap(body -> body.join().stream()).toList()));
  }

  /**
   * Visits every message that stays in a queue meanwhile, ready or not, and changes nothing. All
   * nodes need {@code FormatLevel.SCANS}. Completing the future ends the scan.
   */
  public CompletableFuture<Void> scan(Queue queue, Consumer<Message> visitor) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    scanFrom(0, queue, visitor, done);
    return done;
  }

  private void scanFrom(
      long id, Queue queue, Consumer<Message> visitor, CompletableFuture<Void> done) {
    MemoryPool turn = new MemoryPool(0);
    Function<Event.Deliver, CompletableFuture<?>> visit =
        event ->
            BodyFetch.start(session(queue), queue.id(), event, turn)
                .thenAccept(message -> message.ifPresent(visitor));
    request(queue, new Op.Scan(queue.id(), id), (stats, page) -> List.copyOf(page))
        .thenCompose(page ->
            CompletableFuture.allOf(page.stream().map(visit).toArray(CompletableFuture<?>[]::new))
                .thenApply(visited -> page))
        .whenCompleteAsync(
            (page, failure) -> {
              if (failure != null) {
                done.completeExceptionally(failure);
              } else if (page.stream().mapToLong(Event.Deliver::size).sum() < Op.Scan.PAGE_BYTES) {
                done.complete(null);
              } else if (!done.isDone()) {
                scanFrom(page.get(page.size() - 1).id() + 1, queue, visitor, done);
              }
            },
            loop);
  }

  /** Acknowledges a message that an earlier consumer has got. */
  public void ack(Queue queue, long messageId, Confirm confirm) {
    session(queue).send(new Op.Settle(queue.id(), messageId, Outcome.ACK), confirm);
  }

  @Override
  public CompletableFuture<QueueStats> purge(Queue queue) {
    return request(queue, new Op.Purge(queue.id()), (stats, none) -> stats);
  }

  @Override
  public CompletableFuture<QueueStats> delete(Queue queue, boolean ifUnused, boolean ifEmpty) {
    return request(queue, new Op.Delete(queue.id(), ifUnused, ifEmpty), (stats, none) -> stats);
  }

  @Override
  public CompletableFuture<QueueStats> stats(Queue queue, boolean isUse) {
    return request(queue, new Op.Count(queue.id(), isUse), (stats, none) -> stats);
  }

  private <T> CompletableFuture<T> request(
      Queue queue, Op op, BiFunction<QueueStats, List<Event.Deliver>, T> convert) {
    CompletableFuture<T> result = new CompletableFuture<>();
    session(queue)
        .request(
            op,
            (reply, deliveries) -> {
              if (reply.status() == Status.OK) {
                result.complete(convert.apply(reply.stats(), deliveries));
              } else {
                result.completeExceptionally(refusal(queue, reply.status()));
              }
            });
    return result;
  }

  private static AmqpException refusal(Queue queue, Status status) {
    return switch (status) {
      case IN_USE -> new AmqpException(ReplyCode.PRECONDITION_FAILED, queue + " in use");
      case NOT_EMPTY -> new AmqpException(ReplyCode.PRECONDITION_FAILED, queue + " not empty");
      case EXCLUSIVE_USE ->
          new AmqpException(ReplyCode.ACCESS_REFUSED, queue + " in exclusive use");
      default -> new AmqpException(ReplyCode.NOT_FOUND, "no " + queue);
    };
  }
}
