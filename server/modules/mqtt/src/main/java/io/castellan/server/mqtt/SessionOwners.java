package io.castellan.server.mqtt;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.peer.PeerService;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives each session to one connection in the cluster. Thread-safe.
 *
 * <p>Only the compare-and-set of the session's token decides. Asking the last holder first is what
 * makes a takeover orderly: its acks are stored and its will is sent before the CONNACK.
 */
final class SessionOwners {
  private static final PeerService<Long, Boolean> EVICT =
      PeerService.of("mqtt-evict", Long.class, Boolean.class);
  private static final long EVICT_MS = 2 * MqttSession.STORE_WAIT_MS + 2000;

  private final MqttFrontEnd front;
  private final AmqpBroker broker;
  private final Map<Long, MqttSession> byToken = new ConcurrentHashMap<>();

  SessionOwners(MqttFrontEnd front, AmqpBroker broker) {
    this.front = front;
    this.broker = broker;
    broker.peers().serve(EVICT, (link, token) -> evict(token));
    broker
        .catalog()
        .listen((old, now) -> {
          if (old instanceof ClientState before
              && !(now instanceof ClientState after && after.token() == before.token())) {
            Optional.ofNullable(byToken.get(before.token())).ifPresent(MqttSession::onReplaced);
            evict(before.token());
          }
        });
  }

  void add(MqttSession session) {
    byToken.put(session.token, session);
  }

  void remove(MqttSession session) {
    byToken.remove(session.token);
  }

  boolean holds(long token) {
    return byToken.containsKey(token);
  }

  /** Returns whether another node holds a session, and the cluster has not given that node up. */
  boolean isHeldElsewhere(SessionRecord record) {
    Member holder = broker.definitions().member(record.node());
    return holder != null
        && holder.incarnation() == record.incarnation()
        && record.node() != broker.self().brokerId();
  }

  private CompletableFuture<Boolean> evict(long token) {
    MqttSession session = byToken.get(token);
    return session == null ? completedFuture(false) : session.evict().thenApply(_ -> true);
  }

  /** Claims a client's session. It is called and completes on the client's loop. */
  CompletableFuture<MqttSession> acquire(
      ClientSocket client, ConnectRequest request, Runnable onEvicted) {
    // Otherwise any user could end the session of another.
    for (Queue queue : request.id().queues(broker.definitions())) {
      request
          .access()
          .checkQueue(request.cleanStart() ? Right.CONFIGURE : Right.READ, queue.name());
    }
    if (!request.cleanStart()
        && !(broker.definitions().get(request.id().key()) instanceof ClientState state
            && SessionRecord.of(state).user().equals(client.user()))) {
      // Nor may it read through the subscriptions of another.
      new SubscriptionSet(request.id(), broker.definitions(), front)
          .all()
          .forEach(each -> front.checkRead(client.worker, request.access(), each.filter()));
    }
    return acquire(client, request, onEvicted, 0);
  }

  private CompletableFuture<MqttSession> acquire(
      ClientSocket client, ConnectRequest request, Runnable onEvicted, long askedToken) {
    if (!client.isOpen()) {
      return failedFuture(ReasonCode.UNAVAILABLE.because("the connection has ended"));
    }
    SessionId id = request.id();
    long nowMs = broker.clock().wallClockMs();
    ClientState state = (ClientState) broker.definitions().get(id.key());
    long token = state == null ? 0 : state.token();
    SessionRecord last = state == null ? null : SessionRecord.of(state).closedAt(nowMs);
    Supplier<CompletableFuture<MqttSession>> again =
        () -> acquire(client, request, onEvicted, token);
    if (last != null
        && token != askedToken
        && (holds(token) || (isHeldElsewhere(last) && broker.members().isRunning(last.node())))) {
      return broker
          .peers()
          .link(last.node())
          .call(EVICT, token)
          .exceptionally(failure -> false)
          .completeOnTimeout(false, EVICT_MS, TimeUnit.MILLISECONDS)
          .thenComposeAsync(_ -> again.get(), client.worker.loop());
    }
    List<Queue> queues = id.queues(broker.definitions());
    boolean resumes = !request.cleanStart() && isResumable(last, queues, nowMs);
    CompletableFuture<MqttSession> claimed;
    if (last != null && last.will() != null && (!resumes || last.dueMs() <= nowMs)) {
      claimed =
          settle(client.worker, id, resumes ? last : last.with(0, last.will()), token)
              .thenCompose(_ -> again.get());
    } else {
      SessionRecord record =
          new SessionRecord(
              -1,
              0,
              SessionRecord.CONNECTED,
              request.expirySeconds(),
              List.of(),
              resumes && (last == null || last.imported()),
              client.user(),
              request.will());
      claimed =
          new MqttSession(
                  front,
                  client.worker,
                  id,
                  resumes ? record.withQueues(queues) : record,
                  resumes,
                  onEvicted)
              .claim(token, client::isOpen);
    }
    return claimed.exceptionallyComposeAsync(
        failure ->
            MqttRefusal.is(ReplyCode.RESOURCE_LOCKED, failure)
                ? again.get()
                : failedFuture(failure),
        client.worker.loop());
  }

  /** Queues without a record have come with RabbitMQ's definitions. */
  private boolean isResumable(@Nullable SessionRecord last, List<Queue> queues, long nowMs) {
    // A client whose queue was deleted must learn that it has to subscribe again.
    return queues.stream().allMatch(Queue::durable)
        && (last == null
            ? queues.stream()
                .anyMatch(queue -> !broker.definitions().bindingsTo(queue.key()).isEmpty())
            : last.endsAtMs() > nowMs
                && queues.stream().map(Queue::id).toList().containsAll(last.queues()));
  }

  /** Does what is due for a session without a connection. The claim lets only one node do that. */
  CompletableFuture<Void> settle(
      BrokerWorker worker, SessionId id, SessionRecord record, long token) {
    return new MqttSession(front, worker, id, record, true, () -> {})
        .claim(token, () -> true)
        .thenCompose(MqttSession::release);
  }
}
