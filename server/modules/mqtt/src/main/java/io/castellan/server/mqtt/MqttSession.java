package io.castellan.server.mqtt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.Sender.Verdict;
import io.castellan.server.amqp.routing.ExchangeRouter;
import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's hold on a session, from its claim to its release. The holder is a connection, or the
 * reaper. It belongs to a worker's loop.
 */
final class MqttSession {
  /**
   * How long the end of a connection waits for queues, so that one that is down blocks no login.
   */
  static final long STORE_WAIT_MS = 3000;

  private static final int MAX_EMPTY_SESSIONS = 1000;
  private static final long LEASE_POLL_MS = 100;
  private static final Logger log = LoggerFactory.getLogger(MqttSession.class);

  final SessionId id;
  final long token = newToken();
  final FencedWriter writer;
  final Qos2Ledger ledger;

  private final MqttFrontEnd front;
  private final BrokerWorker worker;
  private final AmqpBroker broker;
  private final Runnable onEvicted;
  private final boolean resumed;
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private SessionRecord record;
  private boolean accepted;

  /** Whether this holder is storing its release, which replaces its token too. */
  private volatile boolean releasing;

  private volatile boolean lost;

  /**
   * Prepares a claim.
   *
   * @param resumed whether it keeps what the session has. Otherwise the claim deletes that
   */
  MqttSession(
      MqttFrontEnd front,
      BrokerWorker worker,
      SessionId id,
      SessionRecord record,
      boolean resumed,
      Runnable onEvicted) {
    this.front = front;
    this.worker = worker;
    this.broker = worker.broker();
    this.id = id;
    this.record = record.heldBy(broker.self().brokerId(), broker.self().incarnation());
    this.resumed = resumed;
    this.onEvicted = onEvicted;
    writer = new FencedWriter(worker, id.key(), token);
    ledger = new Qos2Ledger(id, broker.definitions(), writer);
  }

  static long newToken() {
    return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
  }

  SessionRecord record() {
    return record;
  }

  boolean isResumed() {
    return resumed;
  }

  /** Notes that the client has been sent its CONNACK. */
  void onAccepted() {
    accepted = true;
  }

  boolean isPersistent() {
    return record.expirySeconds() > 0;
  }

  /** Takes the session. Fails with 405 unless its record still has that token, or 0 for none. */
  CompletableFuture<MqttSession> claim(long expected, BooleanSupplier isWanted) {
    front.owners.add(this);
    return broker
        .catalog()
        .submit(
            new Change.Fenced(
                id.key(),
                expected,
                resumed ? List.of() : contents(),
                List.of(record.toState(id, token))),
            isWanted)
        .whenCompleteAsync(
            (changed, failure) -> {
              if (failure != null) {
                forget();
              } else if (!isHeld()) {
                evict();
              }
            },
            worker.loop())
        .thenApplyAsync(changed -> this, worker.loop());
  }

  private boolean isHeld() {
    return broker.definitions().get(id.key()) instanceof ClientState state
        && state.token() == token;
  }

  private List<Definition.Key> contents() {
    return Stream.<Definition>concat(
            id.queues(broker.definitions()).stream(), ledger.states().stream())
        .map(Definition::key)
        .toList();
  }

  /** Notes that the record no longer has this token. Runs on the control lane. */
  void onReplaced() {
    if (!releasing) {
      lost = true;
    }
  }

  /** Returns whether the session was taken without waiting for this holder's release. */
  boolean isLost() {
    return lost;
  }

  /** Asks the holder to release the session, and completes when it has. Runs on any thread. */
  CompletableFuture<Void> evict() {
    worker.loop().execute(onEvicted);
    return released;
  }

  /** Records a new durable queue. */
  CompletableFuture<Void> saveQueues() {
    record = record.withQueues(id.queues(broker.definitions()));
    writer.put(record.toState(id, token));
    return writer.commit();
  }

  /** Follows a DISCONNECT. */
  void update(long expirySeconds, boolean keepsWill) {
    record = record.with(expirySeconds, keepsWill ? record.will() : null);
  }

  /** As in RabbitMQ, a queue expires by itself, so also while the plug-in is off. */
  FieldTable withExpiry(FieldTable arguments) {
    long ms = 1000 * record.expirySeconds();
    return ms > Arguments.MAX_TTL_MS
        ? arguments.without("x-expires")
        : arguments.with("x-expires", FieldValue.of(ms));
  }

  /** Gives the queues the session's expiry, which each CONNECT and DISCONNECT may change. */
  CompletableFuture<?> syncExpiry() {
    for (Queue queue : isPersistent() ? id.queues(broker.definitions()) : List.<Queue>of()) {
      FieldTable wanted = withExpiry(queue.arguments());
      if (!wanted.equals(queue.arguments()) && isHeld()) {
        return broker
            .catalog()
            .submit(new Change.SetArguments(queue.id(), wanted))
            .whenCompleteAsync((changed, failure) -> {}, worker.loop())
            .thenCompose(changed -> syncExpiry());
      }
    }
    return completedFuture(null);
  }

  /** Sends the will if it is due, and deletes the session if it has ended. It never fails. */
  CompletableFuture<Void> release() {
    if (record.will() != null && !broker.lease().isValid()) {
      // The client may be connected to another node, which has sent or cancelled this will.
      worker.loop().schedule(this::release, LEASE_POLL_MS, TimeUnit.MILLISECONDS);
      return released;
    }
    long nowMs = broker.clock().wallClockMs();
    record = record.closedAt(nowMs);
    SessionRecord.Will will = record.will();
    CompletableFuture<Void> sent = completedFuture(null);
    if (will != null && record.dueMs() <= nowMs && isHeld()) {
      // Invariant: a will leaves the stored record only after it is sent, so a crash repeats it.
      sent = sent.thenCompose(_ -> send(will, nowMs));
      update(record.expirySeconds(), false);
    }
    sent.whenComplete((_, failure) -> {
      if (failure != null) {
        log.warn(
            "Cannot send an MQTT client's will clientId={} vhost={} reason={}",
            id.clientId(),
            id.vhost(),
            MqttRefusal.of(failure).detail);
      }
      store(record.endsAtMs() <= nowMs);
    });
    return released;
  }

  private CompletableFuture<Void> send(SessionRecord.Will will, long nowMs) {
    VhostAccess access =
        new VhostAccess(
            broker.definitions(),
            id.vhost(),
            record.user(),
            NetUtil.createInetAddressFromIpAddressString(will.address()),
            id.clientId());
    Publication publication = will.message().laterBy(nowMs);
    Message message = broker.intercept(front.mapper.published(publication, id.clientId(), 0));
    ExchangeRouter.Table table = worker.target(access, message.exchange());
    access.checkTopic(Right.WRITE, table.exchange(), message.routingKey());
    CompletableFuture<Void> retained =
        front.retained.update(id.vhost(), publication, writer)
            ? writer.commit().exceptionallyCompose(failure -> clearRetained(publication, failure))
            : completedFuture(null);
    // Subscribers get it even if it cannot be retained.
    return retained
        .exceptionally(failure -> null)
        .thenCompose(_ -> {
          CompletableFuture<Void> stored = new CompletableFuture<>();
          Confirm confirm = new Confirm(delayed -> willVerdict(), ok -> stored.complete(null));
          if (isHeld()) {
            route(access, table, message, publication.topic(), confirm);
          }
          confirm.done(true);
          return bounded(stored, worker);
        })
        .thenCompose(_ -> retained);
  }

  /** Without room for a will, its topic must not keep the value that the will takes back. */
  private CompletableFuture<Void> clearRetained(Publication will, Throwable failure) {
    if (!MqttRefusal.is(ReplyCode.RESOURCE_ERROR, failure)) {
      return CompletableFuture.failedFuture(failure);
    }
    log.warn(
        "Cannot retain an MQTT client's will, so its topic's retained message is deleted clientId={} vhost={} reason={}",
        id.clientId(),
        id.vhost(),
        MqttRefusal.of(failure).detail);
    writer.delete(ClientState.key(id.vhost(), RetainedMessages.TABLE, will.topic()));
    return writer.commit();
  }

  /** Whoever takes the session finds the will in its record. */
  private Verdict willVerdict() {
    return !broker.lease().isValid() ? Verdict.WAIT : lost ? Verdict.DROP : Verdict.SEND;
  }

  private void route(
      VhostAccess access, ExchangeRouter.Table table, Message will, String topic, Confirm confirm) {
    List<ExchangeRouter.Share> shares = new ArrayList<>();
    List<Queue> queues = broker.router().route(table, will, shares);
    SubscriptionSet own = new SubscriptionSet(id, broker.definitions(), front);
    for (int qos = 0; qos <= 1; qos++) {
      if (own.skipsOwn(topic, qos)) {
        queues.remove(broker.definitions().queue(id.vhost(), id.queueName(qos)));
      }
    }
    worker.enqueue(access, queues, will, confirm);
    for (ExchangeRouter.Share share : shares) {
      worker.enqueue(
          access, List.of(share.queue()), MessageMapper.forShare(will, share.group()), confirm);
    }
  }

  /** Completes with a future, or after {@link #STORE_WAIT_MS}. */
  static CompletableFuture<Void> bounded(CompletableFuture<Void> stored, BrokerWorker worker) {
    CompletableFuture<Void> done = stored.copy();
    var timeout =
        worker.loop().schedule(() -> done.complete(null), STORE_WAIT_MS, TimeUnit.MILLISECONDS);
    return done.thenRun(() -> timeout.cancel(false));
  }

  private void store(boolean ended) {
    releasing = true;
    syncExpiry()
        .thenCompose(_ -> writer.whenIdle())
        .thenCompose(_ -> {
          if (ended || isDispensable()) {
            contents().forEach(writer::delete);
            writer.delete(id.key());
          } else {
            writer.put(record.heldBy(-1, 0).toState(id, newToken()));
          }
          return writer.commit();
        })
        .whenComplete((_, failure) -> {
          if (failure != null && MqttRefusal.is(ReplyCode.INTERNAL_ERROR, failure)) {
            store(ended); // It has timed out, and the reaper would send a will that is void.
          } else {
            forget();
          }
        });
  }

  /**
   * Publishers that make up an id each time must not fill the table with empty sessions. Nor is a
   * new one kept whose client never heard of it, and would take it for its earlier one.
   */
  private boolean isDispensable() {
    return record.will() == null
        && contents().isEmpty()
        && !writer.hasWrites()
        && (!(resumed || accepted)
            || broker.definitions().table(id.vhost(), SessionId.TABLE).size() > MAX_EMPTY_SESSIONS);
  }

  private void forget() {
    front.owners.remove(this);
    released.complete(null);
    if (isHeld()) {
      front.reaper.check(id.key());
    }
  }
}
