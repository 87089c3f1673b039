package io.castellan.server.amqp.shard;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.catalog.ShardHealth;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.queue.Backlog;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Event.Status;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.queue.QueueConsumer;
import io.castellan.server.amqp.queue.QueueState;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.shard.ShardApi.Request;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.logs.RecordLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Owns a shard's queues for one period of leadership, and serves their sessions.
 *
 * <p>Owned by the shard's lane. Each change to the stored state is made twice in the same task: in
 * the {@link ShardStore}, and as an entry of the current block. A follower's replay of that block
 * must arrive at the same store.
 */
final class ShardLeader implements QueueState.Owner {

  private static final long RETRY_MS = 5;

  /**
   * How old the stored time may get while the next leader could not tell it from the wall clock.
   */
  private static final long STORE_TIME_MS = 60_000;

  /**
   * After this long without a publish id, the keys are no longer worth carrying through the log.
   */
  private static final long PUBLISH_KEYS_MS = 24 * 3_600_000;

  private final ShardId id;
  private final ShardStore store;
  private final Lane lane;
  private final ShardHost host;
  private final BlockCommitter committer;
  private final Block.Writer writer;
  private final ShardCleaner cleaner;
  private final DeadLetterWindow deadLetters;
  private final EndedQueues ended;
  private final OrphanedMessages orphans;
  private final LeaderClock clock;
  private final QueueTimers timers;
  private final QueueLedger ledger;

  private final Map<Long, QueueState> queues = new HashMap<>();
  private final Map<Long, AttachedSession> sessions = new HashMap<>();
  private final Set<AttachedSession> due = new LinkedHashSet<>();

  /**
   * The queues that the current batch of tasks may have changed. Invariant: whatever calls a queue
   * puts it here, since the timers and the ledger look at no others.
   */
  private final Set<QueueState> touched = new LinkedHashSet<>();

  /** The queues whose messages a session of the last leader may hold, until all have attached. */
  private final List<QueueState> unclaimed = new ArrayList<>();

  private final Set<Long> claimed = new HashSet<>();
  private @Nullable Set<Long> expected;

  private ShardHealth health;
  private long tickOffset;
  private long publishIdSeenMs;
  private boolean stopped;

  /**
   * Takes over a store that has replayed the whole log.
   *
   * @param restarted whether no node has served the shard since this one started, so that nobody
   *     holds its messages, and the transient ones are gone
   */
  ShardLeader(
      ShardId id,
      RecordLog log,
      LeaderClock clock,
      ShardStore store,
      Lane lane,
      ShardHost host,
      boolean restarted,
      ShardCleaner.Turn turn,
      BlockCommitter.FailureListener onFailure) {
    this.id = id;
    this.store = store;
    this.lane = lane;
    this.host = host;
    this.clock = clock;
    health = host.shardHealth();
    publishIdSeenMs = clock.nowMs();
    committer = new BlockCommitter(log, clock, lane, store, onFailure);
    writer = committer.writer();
    cleaner = new ShardCleaner(log, lane, store, committer, this::seal, host, turn);
    timers = new QueueTimers(lane, clock, this::advance);
    ledger = new QueueLedger(lane.clock());
    ended = new EndedQueues(clock.epoch, store, writer, this);
    deadLetters = new DeadLetterWindow(lane, clock, host, committer, this::advance);
    orphans = new OrphanedMessages(id, log, store, committer, lane, host, this, ended);

    for (long queue : store.queues()) {
      Backlog backlog = store.backlog(queue);
      if (restarted) {
        backlog.forEachTransient(message -> {
          backlog.remove(message);
          removed(queue, message);
        });
      }
    }
    // The store may include blocks that an earlier leader left uncommitted. Every response waits
    // behind this first block, whose commit implies theirs, so none reveals them too early.
    if (store.endOffset() > 0) {
      writer.begin();
    }
    host.definitions()
        .all(Queue.class)
        .filter(queue -> queue.shard().equals(id))
        .forEach(queue -> {
          QueueState state = open(queue);
          if (!restarted && store.backlog(queue.id()).anyDelivered()) {
            state.pause(nowMs());
            state.awaitClaims(nowMs() + QueueState.MAX_CLAIM_MS);
            unclaimed.add(state);
          }
        });
    orphans.check();
    if (!unclaimed.isEmpty()) {
      host.sessions(id)
          .thenAcceptAsync(
              all -> {
                expected = all;
                checkClaims();
              },
              lane);
    }
  }

  /**
   * Ends the wait for claims once every session that the nodes have reported has attached. With
   * only the short fixed pause, messages that a busy node's consumers hold would go to a second
   * consumer, although nothing has crashed.
   */
  private void checkClaims() {
    if (expected != null && claimed.containsAll(expected)) {
      unclaimed.forEach(queue -> queue.awaitClaims(0));
      unclaimed.forEach(this::advance);
      unclaimed.clear();
    }
  }

  private long nowMs() {
    return clock.nowMs();
  }

  private QueueState open(Queue queue) {
    orphans.claim(queue);
    QueueSettings settings = QueueSettings.of(host.definitions(), queue);
    // Every earlier owner started at its own end offset shifted in this way, and used fewer ids per
    // block than that leaves room for. So a new id never names an earlier committed message.
    long firstSequence = store.endOffset() << Block.MESSAGE_BITS;
    QueueState state =
        new QueueState(queue, settings, store.backlog(queue.id()), this, firstSequence, nowMs());
    queues.put(queue.id(), state);
    touched.add(state);
    ended.onOpened(state);
    if (store.count(queue.id()) > 0) {
      orphans.name(queue.id());
    }
    return state;
  }

  /** Returns a queue for stored messages that have no definition. It serves no clients. */
  QueueState openUndefined(long queueId, String vhost, String name, QueueType type) {
    Queue queue = new Queue(vhost, name, queueId, type, true, false, "", FieldTable.EMPTY, id);
    return new QueueState(
        queue, QueueSettings.unlimited(type), store.backlog(queueId), this, 0, nowMs());
  }

  /** Stops a queue, and leaves its messages as a replay would. */
  void release(QueueState queue) {
    queue.stop();
    store.backlog(queue.id()).disown();
    touched.add(queue);
  }

  /** Follows a change to a queue's definition or to its policies. */
  void refresh(long queueId) {
    Queue queue = orphans.definition(queueId);
    QueueState state = queues.get(queueId);
    if (state != null && (queue == null || orphans.reusesId(queue))) {
      queues.remove(queueId);
      // An exclusive queue loses its definition without being asked.
      if (!state.isClosed() && orphans.isDeleted(state.definition())) {
        state.end(false, nowMs());
        if (state.isDraining()) {
          ended.onEnded(state);
        }
      }
      if (state.isDraining()) {
        ended.adopt(state);
        advance(state);
      } else {
        release(state);
      }
      orphans.onUndefined(queueId);
      seal(); // If the queue comes back, its ids start after this block's.
      refresh(queueId);
    } else if (state != null && queue != null) {
      state.configure(QueueSettings.of(host.definitions(), queue), nowMs());
      advance(state);
    } else if (queue != null) {
      open(queue);
    }
  }

  boolean serves(long queueId) {
    return queues.containsKey(queueId);
  }

  void refreshAll() {
    List.copyOf(queues.keySet()).forEach(this::refresh);
  }

  /** Returns a queue that is in service. Its definition may be ahead of {@link #refresh}. */
  private @Nullable QueueState find(long queueId) {
    QueueState state = queues.get(queueId);
    Queue queue = state == null ? orphans.definition(queueId) : null;
    state = queue != null ? open(queue) : state;
    return state == null || state.isClosed() ? null : state;
  }

  void onRequest(Link link, Request request) {
    AttachedSession session = sessions.get(request.session());
    if (request.attaches()
        && link.isOpen()
        && (session == null || session.attempt < request.attempt())) {
      if (session != null) {
        detach(session);
      }
      session =
          new AttachedSession(link, request, store.mark(request.session()), committer, host, due);
      sessions.put(request.session(), session);
      due.add(session);
    } else if (session == null || session.attempt != request.attempt()) {
      ShardApi.detach(link, request.session(), request.attempt());
      return;
    }
    // The window grows at once, because an earlier request may be waiting for that.
    for (Op op : request.unnumbered()) {
      if (op instanceof Op.Window window) {
        session.window += window.bytes();
      }
    }
    session.waiting.add(request);
    serve(session);
  }

  private void serve(AttachedSession session) {
    while (!stopped && !session.waiting.isEmpty()) {
      if (!serve(session, session.waiting.getFirst())) {
        Optional.ofNullable(session.retry).ifPresent(ScheduledTaskHandle::cancel);
        session.retry = lane.schedule(RETRY_MS, () -> serve(session));
        return;
      }
      session.waiting.removeFirst();
      session.nextOp = -1;
    }
  }

  /** Applies a request as far as it can, and returns whether that was all. */
  private boolean serve(AttachedSession session, Request request) {
    long nowMs = nowMs();
    // The sender may have routed to a queue that this node does not know yet. Without the wait, the
    // queue would be taken for deleted, and the publish confirmed without being stored.
    if (host.definitions().revision() < request.revision()) {
      return false;
    } else if (session.nextOp < 0) {
      session.nextOp = 0;
      // A queue must not deliver between a session's consumers and their claims.
      request.unnumbered().forEach(op -> apply(session, 0, op, nowMs, !request.attaches()));
      if (request.attaches()) {
        List.copyOf(touched).forEach(this::advance);
        if (!unclaimed.isEmpty()) {
          claimed.add(session.session);
          checkClaims();
        }
      }
    }
    // A request may overtake the lane's timers. Overdue messages must not count against a limit.
    timers.fire(nowMs);
    // Messages that are requeued together all take their places before one is delivered again.
    Set<Long> requeuedTo = new HashSet<>();
    for (; session.nextOp < request.ops().size(); session.nextOp++) {
      Op op = request.ops().get(session.nextOp);
      if (op instanceof Op.Settle settle && settle.outcome().requeues()) {
        requeuedTo.add(settle.queue());
      } else {
        advanceAll(requeuedTo);
      }
      if (mustWait(session, op, nowMs)) {
        return false;
      } else if (writer.isFull()
          || (op instanceof Op.Publish publish
              && publish.message().body().length >= MessageMemory.LARGE_BYTES)) {
        // A block is read whole, so a small message does not share one with a large one.
        seal();
      }
      apply(session, request.firstNumber() + session.nextOp, op, nowMs, requeuedTo.isEmpty());
      session.applied = request.firstNumber() + session.nextOp;
      due.add(session);
    }
    advanceAll(requeuedTo);
    return true;
  }

  private void advanceAll(Set<Long> queueIds) {
    if (!queueIds.isEmpty()) {
      queueIds.forEach(queueId -> Optional.ofNullable(find(queueId)).ifPresent(this::advance));
      queueIds.clear();
    }
  }

  private boolean mustWait(AttachedSession session, Op op, long nowMs) {
    QueueState queue =
        op instanceof Op.Get || op instanceof Op.Peek || op instanceof Op.Scan
            ? queues.get(((Op.OnQueue) op).queue())
            : null;
    return queue != null && (queue.isPaused(nowMs) || session.window <= 0);
  }

  private void apply(AttachedSession session, long number, Op op, long nowMs, boolean advances) {
    if (op instanceof Op.Publish publish) {
      publish(session, number, publish, nowMs);
    } else if (op instanceof Op.Window) {
      wake(session);
    } else if (op instanceof Op.OnQueue onQueue) {
      QueueState queue = find(onQueue.queue());
      if (queue != null) {
        queue.apply(session, number, onQueue, nowMs);
        if (op instanceof Op.Consume) {
          noteConsumer(queue.id());
        }
        touched.add(queue);
        if (advances) {
          queue.advance(nowMs);
        }
      } else if (number != 0) {
        session.send(new Event.Reply(number, Status.NOT_FOUND, QueueStats.EMPTY));
      } else if (op instanceof Op.Consume consume) {
        session.send(new Event.Cancelled(consume.consumer()));
      }
    }
  }

  /** The next leader must end an auto-delete queue whose last consumer has failed with this one. */
  private void noteConsumer(long queueId) {
    Queue queue = host.definitions().queue(queueId);
    if (queue != null && queue.durable() && queue.autoDelete() && !queue.consumed()) {
      host.markConsumed(queue);
    }
  }

  private void publish(AttachedSession session, long number, Op.Publish publish, long nowMs) {
    if (number <= session.repeated.last()) {
      // This publish was applied in an earlier attempt. The mark records only the last refusal, so
      // every repeat up to it is nacked. That is safe: a nack does not promise that the message was
      // dropped, whereas an ack promises that it was stored.
      if (number <= session.repeated.lastRejected()) {
        session.send(new Event.Reply(number, Status.REJECTED, QueueStats.EMPTY));
      }
      return;
    }
    Message message = publish.message();
    publish.queues().forEach(this::find); // Opening a queue may write to the block.
    long location = writer.nextLocation();
    List<Block.Target> targets = new ArrayList<>(publish.queues().size());
    List<QueueState> takers = new ArrayList<>(publish.queues().size());
    // A repeat is confirmed behind the block of its first attempt, and so only if that commits.
    long[] keys =
        message.publishId() == 0 ? null : PublishKeys.of(message.publishId(), publish.queues());
    Set<Long> rejecting = Set.of();
    for (int i = 0; i < publish.queues().size(); i++) {
      QueueState queue = queues.get(publish.queues().get(i));
      if (queue == null || queue.isClosed() || (keys != null && store.isPublished(keys[i]))) {
        continue;
      }
      boolean rejects = queue.rejects(message);
      if (!rejects || queue.forwardsRejected(message)) {
        orphans.name(queue.id());
        takers.add(queue);
        targets.add(new Block.Target(queue.id(), queue.newEntry(message, location, nowMs)));
      }
      if (rejects) {
        rejecting = rejecting.isEmpty() ? new HashSet<>() : rejecting;
        rejecting.add(queue.id());
      }
    }
    boolean rejected = !rejecting.isEmpty();
    if (!targets.isEmpty()) {
      writer.enqueue(targets, message);
      host.onStored(message.size() + 64 * targets.size());
      if (keys != null) {
        remember(keys, publish.queues(), rejecting);
      }
    }
    // Share groups may name a queue twice. It accepts both copies or neither, before it advances.
    for (int i = 0; i < takers.size(); i++) {
      QueueState queue = takers.get(i);
      queue.enqueue(
          store.add(queue.id(), targets.get(i).entry()),
          rejected && rejecting.contains(queue.id()),
          nowMs);
    }
    for (QueueState queue : takers) {
      queue.advance(nowMs);
      touched.add(queue);
    }
    session.hasPublished = true;
    if (rejected) {
      session.lastRejected = number;
      session.send(new Event.Reply(number, Status.REJECTED, QueueStats.EMPTY));
    }
  }

  /** Stores each key of a publish, unless one of its queues has not accepted the message. */
  private void remember(long[] keys, List<Long> queueIds, Set<Long> rejecting) {
    publishIdSeenMs = nowMs();
    Set<Long> incomplete = new HashSet<>();
    for (int i = 0; i < keys.length; i++) {
      QueueState queue = queues.get(queueIds.get(i));
      if (queue == null || queue.isClosed() || rejecting.contains(queue.id())) {
        incomplete.add(keys[i]);
      }
    }
    for (long key : keys) {
      if (!store.isPublished(key) && !incomplete.contains(key)) {
        store.published(key);
        writer.published(key);
      }
    }
  }

  private void wake(AttachedSession session) {
    List<QueueConsumer> blocked = List.copyOf(session.blocked);
    session.blocked.clear();
    blocked.forEach(consumer -> consumer.queue().wake(consumer));
    blocked.forEach(consumer -> advance(consumer.queue()));
  }

  void advance(QueueState queue) {
    if (!stopped) {
      queue.advance(nowMs());
      touched.add(queue);
    }
  }

  /** Reads the message of a deferred delivery, unless it has left its queue. */
  CompletableFuture<List<Message>> readBody(long queue, long messageId) {
    Entry entry = store.find(queue, messageId);
    return entry == null
        ? completedFuture(List.of())
        : committer.fetch(entry.location()).thenApply(List::of);
  }

  void onLinkClosed(Link link) {
    sessions.values().stream()
        .filter(session -> session.link.equals(link))
        .toList()
        .forEach(this::detach);
  }

  private void detach(AttachedSession session) {
    seal(); // Stores its mark.
    sessions.remove(session.session);
    session.waiting.clear();
    for (QueueState queue : queues.values()) {
      if (queue.detach(session, nowMs())) {
        touched.add(queue);
      }
    }
  }

  /** Ends a batch of the lane's tasks. */
  void flush() {
    noteChanges();
    if (id.isLocal()) {
      cleaner.run(); // Before its log moves blocks to disk that no message needs any more.
    }
    seal();
  }

  private void seal() {
    if (!due.isEmpty()) {
      for (AttachedSession session : due) {
        if (session.hasPublished) {
          session.hasPublished = false;
          // The mark goes into the same block as the publishes that it covers, so a failover keeps
          // both or neither.
          Block.Mark mark = new Block.Mark(session.session, session.applied, session.lastRejected);
          store.mark(mark);
          writer.mark(mark);
        }
        session.respond();
      }
      due.clear();
    }
    committer.seal();
  }

  private void noteChanges() {
    while (!touched.isEmpty()) {
      QueueState queue = touched.iterator().next();
      touched.remove(queue);
      timers.schedule(queue);
      ledger.onChanged(queue);
    }
  }

  /** Runs a few times a second, and visits no idle queue. See {@link ShardCleaner#tick}. */
  void tick(boolean rolled) {
    keepTime();
    timers.tick();
    ended.warnOfStalls();
    orphans.check();
    if (store.hasPublishKeys() && nowMs() - publishIdSeenMs > PUBLISH_KEYS_MS) {
      store.publishKeys();
      writer.publishKeys();
    }
    cleaner.tick(rolled);
    deadLetters.tick();
    sessions.values().forEach(this::wake);
    store.account(deadLetters.heapBytes() + ledger.heapBytes());
    if (tickOffset == writer.offset() && committer.isIdle()) {
      committer.clearCache();
    }
    tickOffset = writer.offset();
  }

  private void keepTime() {
    long epochs = health.epochs();
    health = host.shardHealth();
    clock.tick(health.served());
    if (epochs != health.epochs()) {
      long nowMs = nowMs();
      for (QueueState queue : queues.values()) {
        if (queue.onFailover(nowMs)) {
          touched.add(queue);
        }
      }
    }
    if (clock.aheadMs() > 0 && store.hasMessages() && nowMs() - store.timeMs() >= STORE_TIME_MS) {
      writer.begin();
    }
  }

  long committedMs() {
    return committer.committedMs();
  }

  List<Long> activeConsumers() {
    return queues.values().stream().map(QueueState::activeConsumer).filter(id -> id != 0).toList();
  }

  Map<Long, QueueStats> stats() {
    return queues.values().stream().collect(Collectors.toMap(QueueState::id, QueueState::stats));
  }

  /** Returns whether all that has been applied is in sealed blocks. */
  boolean isSealed() {
    return writer.isEmpty();
  }

  ShardReport report(long sinceMs) {
    noteChanges();
    return ledger.report(id, sinceMs);
  }

  /** Runs an action once all that has been applied so far is committed. */
  void afterCommit(Runnable action) {
    committer.afterCommit(action);
  }

  void stop() {
    stopped = true;
    committer.stop();
    cleaner.stop();
    deadLetters.stop();
    timers.disarm();
    sessions
        .values()
        .forEach(session -> ShardApi.detach(session.link, session.session, session.attempt));
  }

  @Override
  public void removed(long queue, Entry message) {
    store.onRemoved(queue, message);
    writer.removed(queue, message.id());
  }

  @Override
  public void delivered(long queue, long messageId) {
    store.onDelivered(queue, messageId);
    writer.delivered(queue, messageId);
  }

  @Override
  public void returned(long queue, long messageId, int returns) {
    store.onReturned(queue, messageId, returns - 1);
    writer.returned(queue, messageId, returns);
  }

  @Override
  public void died(long queue, Entry message, DeathReason death) {
    store.onDied(queue, message);
    writer.died(queue, message.id(), death);
  }

  @Override
  public void countDeath(QueueSettings settings, DeathReason death) {
    host.deadLetterCounters().onDied(settings, death);
  }

  @Override
  public boolean takesDeadLetter(QueueState queue) {
    return deadLetters.takes(queue);
  }

  @Override
  public int retryingQueues() {
    return deadLetters.retryingQueues();
  }

  @Override
  public void forward(QueueState queue, Entry entry) {
    Queue heir = orphans.heir(queue.id());
    deadLetters.forward(queue, heir != null ? heir : queue.definition(), heir != null, entry);
  }

  @Override
  public long graceMs() {
    return health.clustered() ? ShardHealth.NOTICE_MS : 0;
  }

  @Override
  public long wallClockMs(long timeMs) {
    return timeMs - clock.aheadMs();
  }

  @Override
  public long downtimeMs(boolean anywhere) {
    return clock.downtimeMs(anywhere);
  }

  @Override
  public void delete(QueueState queue) {
    // A leader that has been replaced without knowing it cannot commit, and so deletes nothing.
    ended.onEnded(queue);
    committer.afterCommit(() -> host.deleteQueue(queue.id()));
  }
}
