package io.castellan.server.amqp.relay;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.MemoryPool.Lease;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Event.Status;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.relay.Sender.Verdict;
import io.castellan.server.amqp.shard.ShardApi;
import io.castellan.server.amqp.shard.ShardApi.Request;
import io.castellan.server.amqp.shard.ShardApi.Response;
import io.castellan.server.amqp.shard.Shards;
import io.castellan.server.amqp.wire.FormatLevel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One event loop's conversation with a shard, through all its leaders. See {@link ShardApi}.
 *
 * <p>Owned by the relay's event loop. Other threads only call {@link #receive} and read the
 * session's id and shard.
 */
final class ShardSession {
  private static final Logger log = LoggerFactory.getLogger(ShardSession.class);
  private static final long RETRY_MS = 25;

  /** Keeps a request to a node well below the largest frame, and its decoding short. */
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  /** Beyond this many bytes of unconfirmed publishes, each needs a lease. */
  private static final int UNLEASED_BYTES = 1 << 20;

  /**
   * With this many bytes unconfirmed, further publishes wait, so that a stalled shard leaves memory
   * for the others.
   */
  private static final int MAX_SENT_BYTES = 8 << 20;

  /** After this many checks without a confirmation, which is under a second, a shard is stalled. */
  private static final int STALL_CHECKS = 3;

  /** The most bytes that wait for a stalled shard without their publishers. */
  private static final int MAX_UNAWAITED_BYTES = 4 << 20;

  /** The heap of an operation besides its message. */
  private static final int PENDING_BYTES = 256;

  /** Keeps the number of a publish that is dropped. No queue has that id. */
  private static final Op NO_OP = new Op.Count(0, false);

  /** An operation that is not confirmed yet. */
  private static final class Pending {
    Op op;
    int bytes;
    final Sender sender;
    @Nullable Confirm confirm;
    @Nullable BiConsumer<Event.Reply, List<Event.Deliver>> onReply;
    @Nullable Lease lease;
    boolean rejected;
    boolean dropped;
    boolean atMostOnce;

    /** What it adds to {@link ShardSession#unawaitedBytes}, once its publisher no longer waits. */
    int unawaitedBytes;

    Pending(Op op, @Nullable Confirm confirm) {
      this.op = op;
      this.confirm = confirm;
      this.sender = confirm == null ? Sender.SERVER : confirm.sender();
      this.bytes =
          op instanceof Op.Publish publish
              ? publish.message().size() + Long.BYTES * publish.queues().size()
              : 0;
    }

    /** Only for one that is not in {@link ShardSession#sent}, which counts its bytes. */
    void drop() {
      op = NO_OP;
      bytes = 0;
      dropped = true;
      release();
    }

    void release() {
      if (lease != null) {
        lease.close();
        lease = null;
      }
    }
  }

  final long id = ThreadLocalRandom.current().nextLong();
  final ShardId shard;
  final Relay relay;
  final Map<Long, RelayConsumer> consumers = new LinkedHashMap<>();

  private final Deque<Pending> sent = new ArrayDeque<>();
  private final Deque<Pending> unsent = new ArrayDeque<>();
  private final Set<Held> held = new HashSet<>();
  private final List<Event.Deliver> requested = new ArrayList<>();
  private List<Op> unnumbered = new ArrayList<>();

  /**
   * The number of the last confirmed operation. Operations do not store their numbers: those in
   * {@link #sent} and then {@link #unsent} count on from here. So none may be dropped or reordered
   * while the session lives, or the leader would take a new publish for a repeat.
   */
  private long confirmed;

  /** The number of the last operation that has had to wait for a leader, a link or a verdict. */
  private long lastDelayed;

  private long sentBytes;
  private long unawaitedBytes;
  private int silentChecks;
  private boolean warnedOfDrops;

  /** Starts anywhere, so that an id also identifies its consumer among those of other sessions. */
  private long lastConsumerId = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE / 2);

  private int owedWindow;

  /**
   * Rises with each detach, which fences the responses that the last attachment still has in
   * flight.
   */
  private int attempt;

  private int leader = -1;
  private @Nullable Link link;
  private boolean attached;
  private boolean flushScheduled;
  private boolean abandoned;

  ShardSession(Relay relay, ShardId shard) {
    this.relay = relay;
    this.shard = shard;
  }

  long newConsumerId() {
    return ++lastConsumerId;
  }

  int attempt() {
    return attempt;
  }

  boolean isAbandoned() {
    return abandoned;
  }

  @Nullable Link attachedLink() {
    return attached ? link : null;
  }

  void send(Op op, @Nullable Confirm confirm) {
    if (confirm != null) {
      confirm.expect();
    }
    unsent.add(new Pending(op, confirm));
    scheduleFlush(0);
  }

  /**
   * Sends a publish. One for queues that promise nothing is confirmed like any other, which slows a
   * fast publisher down, but only for as long as their node responds.
   */
  void publish(Op.Publish op, Confirm confirm, boolean atMostOnce) {
    boolean optional = atMostOnce && shard.node() != relay.cluster.brokerId();
    boolean stalled = optional && silentChecks >= STALL_CHECKS;
    if (stalled && !hasUnawaitedRoom()) {
      return;
    }
    send(op, confirm);
    unsent.getLast().atMostOnce = optional;
    if (stalled) {
      stopAwaiting(unsent.getLast());
    }
  }

  private boolean hasUnawaitedRoom() {
    if (unawaitedBytes >= MAX_UNAWAITED_BYTES && !warnedOfDrops) {
      warnedOfDrops = true;
      log.warn(
          "Dropping the deliveries with QoS 0 or ack:auto for a node that does not respond brokerId={}",
          shard.node());
    }
    return unawaitedBytes < MAX_UNAWAITED_BYTES;
  }

  private void stopAwaiting(Pending pending) {
    Confirm confirm = pending.confirm;
    if (pending.atMostOnce && confirm != null) {
      pending.confirm = null;
      pending.unawaitedBytes = pending.bytes + PENDING_BYTES;
      unawaitedBytes += pending.unawaitedBytes;
      confirm.done(true);
    }
  }

  private void checkProgress() {
    if (sent.isEmpty() && unsent.isEmpty()) {
      silentChecks = 0;
    } else if (silentChecks < STALL_CHECKS && ++silentChecks == STALL_CHECKS) {
      // Copies, because a confirm may send further operations.
      List<Pending> waiting = List.copyOf(unsent);
      List.copyOf(sent).forEach(this::stopAwaiting);
      for (Pending pending : waiting) {
        if (pending.atMostOnce && pending.confirm != null && !hasUnawaitedRoom()) {
          pending.drop();
        }
        stopAwaiting(pending);
      }
    }
  }

  /** Sends a request. Its callback gets the reply, and the messages of a get or a peek. */
  void request(Op op, BiConsumer<Event.Reply, List<Event.Deliver>> onReply) {
    send(op, null);
    unsent.getLast().onReply = onReply;
  }

  /** Sends what only the present leader needs to know. */
  void tell(Op op) {
    unnumbered.add(op);
    scheduleFlush(0);
  }

  /** Flushing in a task of its own gathers all that the loop reads from its sockets meanwhile. */
  private void scheduleFlush(long delayMs) {
    if (!flushScheduled) {
      flushScheduled = true;
      if (delayMs == 0) {
        relay.loop.execute(this::flush);
      } else {
        relay.loop.schedule(this::flush, delayMs, TimeUnit.MILLISECONDS);
      }
    }
  }

  private void flush() {
    flushScheduled = false;
    if (abandoned) {
      abandon();
    } else if (link == null) {
      attach();
    }
    while (attached && (maySend() || !unnumbered.isEmpty())) {
      long first = confirmed + sent.size() + 1;
      List<Op> ops = new ArrayList<>(unsent.size());
      for (long bytes = 0; bytes < MAX_REQUEST_BYTES && maySend(); ) {
        Pending next = unsent.remove();
        sent.add(next);
        ops.add(forLeader(next.op));
        sentBytes += next.bytes;
        bytes += Math.max(next.bytes, Long.SIZE);
      }
      transmit(false, first, ops);
    }
  }

  /** Returns whether there is a next operation, and memory for it. It asks for that if needed. */
  private boolean maySend() {
    Pending next = unsent.peek();
    if (next == null || mustWait(next)) {
      return false;
    } else if (next.bytes == 0 || sentBytes + next.bytes <= UNLEASED_BYTES) {
      return true;
    } else if (next.lease == null && sentBytes < MAX_SENT_BYTES) {
      next.lease = relay.memory.writes.lease(next.bytes);
      if (!next.lease.isGranted()) {
        next.lease.then(relay.loop, () -> scheduleFlush(0));
      }
    }
    return next.lease != null && next.lease.isGranted();
  }

  /** Asks the sender of the next operation, and drops a publish that is no longer wanted. */
  private boolean mustWait(Pending next) {
    if (!(next.op instanceof Op.Publish)) {
      return false;
    }
    Verdict verdict = next.sender.verdict(confirmed + sent.size() < lastDelayed);
    if (verdict == Verdict.DROP) {
      next.drop();
    } else if (verdict == Verdict.WAIT) {
      markDelayed();
      scheduleFlush(RETRY_MS);
    }
    return verdict == Verdict.WAIT;
  }

  private void markDelayed() {
    lastDelayed = confirmed + sent.size() + unsent.size();
  }

  private Op forLeader(Op op) {
    int level = requireNonNull(link).level();
    if (level < FormatLevel.CLIENT_STATE && op instanceof Op.Publish publish) {
      return new Op.Publish(publish.queues(), publish.message().forLevel(level));
    }
    return op instanceof Op.Settle settle
            && settle.outcome().requeues()
            && level < FormatLevel.TAGGED
        ? new Op.Settle(settle.queue(), settle.id(), Outcome.REQUEUE)
        : op;
  }

  private void transmit(boolean attaches, long first, List<Op> ops) {
    // No queue depends on client state, so the leader does not wait for its frequent changes.
    long revision = relay.definitions.topologyRevision();
    Request request =
        new Request(
            shard,
            id,
            attempt,
            attaches,
            Definitions.version(revision),
            unnumbered,
            first,
            ops,
            Definitions.sequence(revision));
    unnumbered = new ArrayList<>();
    requireNonNull(link).send(ShardApi.REQUEST, request);
  }

  /** Tells a leader about the consumers and what they hold. Operations follow once it responds. */
  private void attach() {
    leader = Shards.leader(relay.cluster, shard);
    if (leader < 0) {
      return;
    }
    // The leader starts an attachment with full windows and no permits, so what was owed to the
    // previous one is void.
    unnumbered.clear();
    owedWindow = 0;
    for (RelayConsumer consumer : List.copyOf(consumers.values())) {
      consumer.owed = 0;
      unnumbered.add(consumer.op());
      if (consumer.permitted) {
        consumer.permitted = false;
        relay.loop.execute(consumer.receiver::onPermitEnded);
      }
    }
    Map<List<Long>, List<Long>> claims = new HashMap<>();
    for (Held message : held) {
      claims
          .computeIfAbsent(List.of(message.queue, message.consumer), key -> new ArrayList<>())
          .add(message.messageId);
    }
    // A message whose settlement is unconfirmed is claimed too. Otherwise the leader could deliver
    // it again before the ack arrives, and would ignore a reject.
    for (Pending pending : unsent) {
      if (pending.op instanceof Op.Settle settle) {
        claims
            .computeIfAbsent(List.of(settle.queue(), 0L), key -> new ArrayList<>())
            .add(settle.id());
      }
    }
    claims.forEach((key, ids) -> unnumbered.add(new Op.Claim(key.get(0), key.get(1), ids)));
    link = relay.peers.link(leader);
    transmit(true, 0, List.of());
  }

  private void detach(long delayMs) {
    attempt++;
    link = null;
    attached = false;
    sentBytes = 0;
    // The unconfirmed operations may or may not be in the log. They go back in their order, and so
    // are sent again under the same numbers.
    sent.forEach(Pending::release);
    Optional.ofNullable(unsent.peek()).ifPresent(Pending::release);
    while (!sent.isEmpty()) {
      unsent.addFirst(sent.removeLast());
    }
    scheduleFlush(delayMs);
  }

  void check() {
    if (Shards.leader(relay.cluster, shard) != leader) {
      detach(0);
    } else if (link != null && !link.isOpen()) {
      detach(RETRY_MS);
    }
    returnWindow();
    checkProgress();
  }

  /** Returns whether the shard has ended with its node. */
  boolean isOrphan() {
    if (!shard.isLocal() || shard.node() == relay.cluster.brokerId()) {
      return false;
    }
    Member home = relay.definitions.member(shard.node());
    return home == null
        || home.incarnation() != shard.incarnation()
        || (!attached
            && relay
                .definitions
                .all(Definition.Queue.class)
                .noneMatch(queue -> queue.shard().equals(shard)));
  }

  /** Fails everything, also what is sent from now on. */
  void abandon() {
    if (!abandoned) {
      abandoned = true;
      detach(0);
    }
    unnumbered.clear();
    for (Pending pending = unsent.poll(); pending != null; pending = unsent.poll()) {
      onReply(pending, new Event.Reply(0, Status.NOT_FOUND, QueueStats.EMPTY));
      // MQTT 3 has no nack, and its publisher would wait for ever for a queue that is gone.
      pending.rejected =
          pending.op instanceof Op.Publish publish && publish.message().origin() == null;
      finish(pending);
    }
    List.copyOf(consumers.keySet()).forEach(consumer -> onEvent(new Event.Cancelled(consumer)));
  }

  /** Takes a response on any thread. */
  void receive(Response response) {
    if (!relay.loop.isShuttingDown()) {
      relay.loop.execute(() -> onResponse(response));
    }
  }

  private void onResponse(Response response) {
    if (response.attempt() != attempt) {
      return;
    } else if (response.confirmed() == Response.DETACHED) {
      detach(RETRY_MS);
      return;
    } else if (!attached) {
      attached = true;
      if (attempt > 0) {
        markDelayed();
      }
      scheduleFlush(0);
    }
    // The events come first, because one of them may turn a publish's confirm into a nack.
    response.events().forEach(this::onEvent);
    confirmUpTo(response.confirmed());
    if (!unsent.isEmpty()) {
      scheduleFlush(0);
    }
    returnWindow();
  }

  private void confirmUpTo(long number) {
    while (confirmed < number) {
      confirmed++;
      silentChecks = 0;
      sentBytes -= sent.element().bytes;
      finish(sent.remove());
    }
  }

  private void finish(Pending pending) {
    unawaitedBytes -= pending.unawaitedBytes;
    warnedOfDrops &= unawaitedBytes > 0;
    pending.release();
    if (pending.confirm != null) {
      pending.confirm.done(!pending.rejected && !pending.dropped);
    }
  }

  private void returnWindow() {
    if (owedWindow >= ShardApi.WINDOW_BYTES / 4 && relay.memory.hasOutboundRoom()) {
      tell(new Op.Window(owedWindow));
      owedWindow = 0;
    }
  }

  private void onEvent(Event event) {
    if (event instanceof Event.Deliver deliver) {
      owedWindow += deliver.isDeferred() ? 0 : deliver.size();
      if (deliver.to() < 0) {
        requested.add(deliver);
      } else {
        // Events keep their order, so a consumer's deliveries come after the reply that adds it
        // here and before the reply or cancellation that removes it.
        requireNonNull(consumers.get(deliver.to())).onDeliver(deliver);
      }
    } else if (event instanceof Event.Reply reply) {
      confirmUpTo(reply.op() - 1);
      onReply(sent.getFirst(), reply);
    } else if (event instanceof Event.PermitWanted wanted) {
      withConsumer(wanted.consumer(), consumer -> consumer.receiver.onPermitWanted());
    } else if (event instanceof Event.PermitEnded ended) {
      withConsumer(ended.consumer(), consumer -> consumer.onPermitEnded(ended));
    } else if (event instanceof Event.Cancelled cancelled) {
      withConsumer(
          cancelled.consumer(),
          consumer -> {
            consumers.remove(consumer.id);
            consumer.end();
            consumer.receiver.onCancelled();
          });
    }
  }

  private void withConsumer(long consumerId, Consumer<RelayConsumer> action) {
    Optional.ofNullable(consumers.get(consumerId)).ifPresent(action);
  }

  private void onReply(Pending pending, Event.Reply reply) {
    pending.rejected = reply.status() == Status.REJECTED;
    List<Event.Deliver> deliveries = List.copyOf(requested);
    requested.clear();
    if (pending.onReply != null) {
      pending.onReply.accept(reply, deliveries);
    }
  }

  QueueClient.Receipt hold(long queue, long consumer, Event.Deliver event) {
    Held message = new Held(queue, consumer, event.id());
    held.add(message);
    return message;
  }

  static QueueClient.Delivery delivery(
      Event.Deliver event, Message message, QueueClient.Receipt receipt) {
    Message content =
        event.returns() == 0
            ? message
            : message.withHeader("x-delivery-count", FieldValue.of((long) event.returns()));
    return new QueueClient.Delivery(content, event.redelivered(), event.ready(), receipt);
  }

  /** A delivered message that is not settled yet. It keeps no body. */
  private final class Held implements QueueClient.Receipt {
    final long queue;
    final long consumer;
    final long messageId;

    Held(long queue, long consumer, long messageId) {
      this.queue = queue;
      this.consumer = consumer;
      this.messageId = messageId;
    }

    @Override
    public long messageId() {
      return messageId;
    }

    @Override
    public void settle(Outcome outcome, @Nullable Confirm confirm) {
      held.remove(this);
      send(new Op.Settle(queue, messageId, outcome), confirm);
    }
  }
}
