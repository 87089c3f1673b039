package io.castellan.server.amqp.queue;

import static io.castellan.server.amqp.queue.MessageIndex.NEVER;
import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.definition.QueueSettings.Overflow;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.Event.Status;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A queue on its owner. A message is ready, held by a session, or on its way to an exchange as a
 * dead letter; it is removed only when it is settled or that exchange's queues have it.
 *
 * <p>Invariant: a message leaves only by an ack, a purge, a death without a dead letter exchange,
 * {@link #onForwarded}, or the {@linkplain #end end} of a queue in which it was not yet due.
 *
 * <p>The owner calls {@link #advance} after every change, and at {@link #deadlineMs}.
 */
public final class QueueState {
  /** How long deliveries pause for sessions that may reconnect and claim what they hold. */
  public static final long CLAIM_MS = 400;

  /** How long a new owner holds deliveries back for a session whose node is running but slow. */
  public static final long MAX_CLAIM_MS = 10_000;

  /** How long a consumer whose node has fallen silent still keeps its queue from being deleted. */
  static final long SILENCE_MS = 30_000;

  /** The prefetch limit of a quorum queue's consumer that sets none, as in RabbitMQ. */
  private static final int QUORUM_PREFETCH = 2000;

  private static final int URGENT_PRIORITY = 5;
  private static final int MAX_WAITING_DEAD_LETTERS = 4096;

  /**
   * While dead letters are refused or stalled, many more may wait, so that consumers get the
   * messages behind them.
   */
  private static final int MAX_REFUSED_DEAD_LETTERS = 1 << 20;

  /**
   * Dead letters that have waited for longer than a failover takes count against any queue's
   * limits.
   */
  private static final long STALLED_MS = 30_000;

  /** How many messages one call drops before the lane's other queues get their turn. */
  private static final int MAX_DROPS = 8192;

  private static final int QUEUE_BYTES = 1600;
  private static final int HELD_BYTES = 96;

  /** What a queue needs of its owner. */
  public interface Owner extends Journal {
    /** Returns whether it takes a dead letter now. If not, it advances the queue later. */
    boolean takesDeadLetter(QueueState queue);

    /**
     * Republishes a dead letter, or a delayed message that is due, and then calls {@link
     * #onForwarded}.
     */
    void forward(QueueState queue, Entry message);

    /** Returns how many of its queues have dead letters that wait for another offer. */
    int retryingQueues();

    /** Counts a message that has died, with or without a dead letter exchange. */
    void countDeath(QueueSettings settings, DeathReason death);

    /** Stores that a queue has ended, and then deletes its definition. */
    void delete(QueueState queue);

    /**
     * Returns for how long the owner has been unable to serve so far.
     *
     * @param anywhere whether to add the time in which other queues had no owner
     */
    long downtimeMs(boolean anywhere);

    /** Returns for how long the outage of another node may go unnoticed. */
    long graceMs();

    /** Converts the owner's time, which never goes back, for display. */
    long wallClockMs(long timeMs);
  }

  private enum Phase {
    OPEN,
    /**
     * It has ended for its clients, and holds nothing but dead letters, which it still forwards.
     */
    DRAINING,
    STOPPED
  }

  /** Who holds a message. The consumer is null after a get. */
  private record Holder(QueueSession client, @Nullable QueueConsumer consumer) {}

  private record Due(long atMs, long id) {}

  private final Queue definition;
  private final long id;
  private final Backlog backlog;
  private final Owner owner;
  private final long firstSequence;

  /** When an auto-delete queue ends unless a consumer of its last owner has come back. */
  private final long abandonedAtMs;

  private final Consumers consumers = new Consumers();

  /**
   * The unacknowledged messages by id. Each is in the backlog but not ready, so it has one holder
   * at a time. This map is not in the log; a new owner rebuilds it from the sessions' claims.
   */
  private final Map<Long, Holder> held = new HashMap<>();

  /**
   * The messages that wait to be forwarded, in the order of their deaths. Invariant: each dead
   * letter of the backlog is here, in {@link #retries}, or with the owner until {@link
   * #onForwarded} or {@link #onDeferred}.
   */
  private final IdRuns deadLetters = new IdRuns();

  private final DeadLetterRetries retries;
  private final PriorityQueue<Due> delayed =
      new PriorityQueue<>(1, Comparator.comparingLong(Due::atMs).thenComparingLong(Due::id));
  private QueueSettings settings;
  private @Nullable QueueExpiry expiry;
  private Phase phase = Phase.OPEN;
  private int maxDeadLetters = MAX_WAITING_DEAD_LETTERS;
  private boolean hadConsumer;
  private boolean waitsForDeadLetters;
  private boolean hasMoreToDrop;
  private boolean hasRequeued;
  private boolean stalled;
  private boolean forwardsAll;

  /**
   * Since when dead letters have waited without one leaving, on a clock that omits the owner's
   * downtime.
   */
  private long deadLettersMovedMs = NEVER;

  private long pausedUntilMs;
  private long claimsDueMs;
  private long deadLettersPausedUntilMs;
  private long usedMs;
  private long keptUntilMs;
  private long publishedMs;
  private long published;
  private long delivered;
  private long redelivered;
  private long acked;

  /**
   * Takes over a queue's messages.
   *
   * @param firstSequence above every sequence number that an earlier owner has used
   */
  public QueueState(
      Queue definition,
      QueueSettings settings,
      Backlog backlog,
      Owner owner,
      long firstSequence,
      long nowMs) {
    this.definition = definition;
    this.id = definition.id();
    this.settings = settings;
    this.backlog = backlog;
    this.owner = owner;
    this.retries = new DeadLetterRetries(deadLetters, owner::retryingQueues);
    this.firstSequence = firstSequence;
    this.usedMs = nowMs;
    this.abandonedAtMs = definition.consumed() ? nowMs + SILENCE_MS : NEVER;
    restartExpiry(nowMs);
    if (settings.type() == QueueType.DELAY) {
      backlog.forEach(this::delay);
    }
    backlog.forEachDead(message -> deadLetters.add(message.id()));
    hasMoreToDrop = !deadLetters.isEmpty(); // So that the owner advances the queue at once.
  }

  public long id() {
    return id;
  }

  /** Returns the definition, also after it has been deleted. */
  public Queue definition() {
    return definition;
  }

  public QueueSettings settings() {
    return settings;
  }

  /** Follows a policy. A new expiry counts from now, and not from the last use. */
  public void configure(QueueSettings newSettings, long nowMs) {
    if (!isClosed() && !settings.equals(newSettings)) {
      settings = newSettings;
      restartExpiry(nowMs);
    }
  }

  private void restartExpiry(long nowMs) {
    expiry = null;
    if (settings.expiresMs() <= Arguments.MAX_TTL_MS) {
      // Only a queue that passes messages on must wait for those that other queues owe it.
      boolean forwards = settings.deadLetterExchange() != null;
      expiry =
          new QueueExpiry(Math.max(keptUntilMs, nowMs + settings.expiresMs()), owner, forwards);
    }
  }

  /** Follows a change of any shard's leader, and returns whether that concerns this queue. */
  public boolean onFailover(long nowMs) {
    if (expiry == null || settings.deadLetterExchange() == null) {
      return false;
    }
    // Invariant: a new leader whose clock is behind may let its messages wait for their whole TTL
    // again, and cannot know that. So the queues that they have yet to pass start again too.
    expiry.postponeTo(nowMs + settings.expiresMs());
    return true;
  }

  private void use(long nowMs) {
    usedMs = nowMs;
    if (expiry != null) {
      expiry.postponeTo(Math.max(keptUntilMs, nowMs + settings.expiresMs()));
    }
  }

  /** Hands every ready message to {@link Owner#forward}. */
  public void forwardAll() {
    forwardsAll = true;
  }

  /** Returns whether it serves no clients. It may still forward dead letters. */
  public boolean isClosed() {
    return phase != Phase.OPEN;
  }

  public boolean isStopped() {
    return phase == Phase.STOPPED;
  }

  /** Returns whether it has ended, and some of its dead letters have yet to leave. */
  public boolean isDraining() {
    return phase == Phase.DRAINING && backlog.count() > 0;
  }

  public void pause(long nowMs) {
    pausedUntilMs = nowMs + CLAIM_MS;
  }

  /** Also pauses until a time, for sessions that are known to be on their way. 0 ends that. */
  public void awaitClaims(long untilMs) {
    claimsDueMs = untilMs;
  }

  public boolean isPaused(long nowMs) {
    return nowMs < Math.max(pausedUntilMs, claimsDueMs);
  }

  /** Returns whether none of its dead letters has left for a long time. */
  public boolean isStalled() {
    return stalled;
  }

  /** Returns whether the length limit refuses a message. */
  public boolean rejects(Message message) {
    // A quorum queue checks before it adds, and so takes one message too many.
    boolean lenient = settings.type() == QueueType.QUORUM;
    // Dropping the head frees nothing while dead letters are stalled, so only refusing bounds the
    // queue.
    boolean pushesBack = pushesBack(message);
    boolean countsDeadLetters = pushesBack || settings.deadLettersAtLeastOnce();
    return (pushesBack || settings.overflow() != Overflow.DROP_HEAD)
        && exceedsLimit(
            (lenient ? 0 : 1) + (countsDeadLetters ? backlog.deadCount() : 0),
            (lenient ? 0 : message.body().length) + (countsDeadLetters ? backlog.deadBytes() : 0));
  }

  private boolean pushesBack(Message message) {
    // Invariant: a stall refuses only what a publisher can send again. A dead letter or a delayed
    // message was confirmed long ago, and its last queue would drop it.
    return stalled && !isForwarded(message);
  }

  /** Headers cannot tell this, because a consumer may publish a message again with all of them. */
  private static boolean isForwarded(Message message) {
    return message.hasDied() || message.wasDelayed();
  }

  private boolean exceedsLimit(long more, long moreBytes) {
    return backlog.readyCount() + more > settings.maxLength()
        || backlog.readyBytes() + moreBytes > settings.maxBytes();
  }

  /** Returns whether a refused message is still stored, until it has left as a dead letter. */
  public boolean forwardsRejected(Message message) {
    return settings.overflow() == Overflow.REJECT_PUBLISH_DLX
        && !pushesBack(message)
        && settings.deadLetterExchange() != null;
  }

  /** Gives a message its id and expiry. The owner stores it, and passes it to {@link #enqueue}. */
  public Entry newEntry(Message message, long location, long nowMs) {
    if (expiry != null) {
      expiry.onPublished(settings.deadLetterExchange() != null && isForwarded(message));
    }
    int priority =
        settings.type() == QueueType.QUORUM
            ? (message.priority() >= URGENT_PRIORITY ? 1 : 0)
            : Math.max(0, Math.min(message.priority(), settings.maxPriority()));
    long ttlMs = Math.min(message.ttlMs(), settings.messageTtlMs());
    return new Entry(
        backlog.newId(priority, firstSequence),
        location,
        message.body().length,
        message.size(),
        ttlMs > Arguments.MAX_TTL_MS ? NEVER : nowMs + ttlMs,
        message.persistent() || settings.type() != QueueType.CLASSIC,
        false,
        0);
  }

  /** Takes over a message that has just been added to the backlog. */
  public void enqueue(Entry message, boolean rejected, long nowMs) {
    published++;
    publishedMs = nowMs;
    if (rejected) {
      drop(message, DeathReason.MAXLEN);
    } else if (settings.type() == QueueType.DELAY) {
      delay(message);
    }
  }

  private void delay(Entry message) {
    backlog.take(message);
    delayed.add(new Due(message.expiresAtMs(), message.id()));
  }

  /**
   * Applies an operation, and replies if it is a request.
   *
   * @param number the operation's number, or 0 if the session repeats it for a new owner
   */
  public void apply(QueueSession client, long number, Op.OnQueue op, long nowMs) {
    switch (op) {
      case Op.Settle settle -> settle(client, settle.id(), settle.outcome());
      case Op.Credit credit ->
          change(client, credit.consumer(), consumer -> consumer.credit += credit.bytes());
      case Op.RequirePermits requirePermits ->
          change(
              client,
              requirePermits.consumer(),
              consumer -> requirePermits(consumer, requirePermits.needsPermits(), 0, false));
      case Op.Permit permit -> {
        change(
            client,
            permit.consumer(),
            consumer -> requirePermits(consumer, consumer.needsPermits, permit.count(), true));
        advance(nowMs);
        client.send(new Event.PermitEnded(permit.consumer()));
        change(
            client,
            permit.consumer(),
            consumer -> requirePermits(consumer, consumer.needsPermits, 0, false));
      }
      case Op.Claim claim -> claim(client, claim);
      default -> request(client, number, op, nowMs);
    }
  }

  private void request(QueueSession client, long number, Op.OnQueue op, long nowMs) {
    Status status = Status.OK;
    if (op instanceof Op.Get || (op instanceof Op.Count count && count.isUse())) {
      use(nowMs);
    }
    advance(nowMs);
    QueueStats before = stats();
    if (isClosed()) {
      status = Status.NOT_FOUND;
    } else if (op instanceof Op.Consume consume) {
      status = consume(client, consume);
    } else if (op instanceof Op.Cancel cancel) {
      change(
          client,
          cancel.consumer(),
          consumer -> {
            consumer.closing = cancel.closing();
            consumers.remove(consumer, settings);
          });
      use(nowMs);
    } else if (op instanceof Op.Get) {
      Entry head = head();
      if (head != null && head.expiresAtMs() > nowMs) {
        deliver(head, new Holder(client, null), -number);
      }
    } else if (op instanceof Op.Peek peek) {
      long bytes = 0;
      for (Entry message : backlog.peek(peek.count())) {
        if (bytes < 16L * QueueConsumer.WINDOW_BYTES) {
          client.deliver(-number, message, backlog.readyCount());
        }
        bytes += message.size();
      }
    } else if (op instanceof Op.Scan scan) {
      backlog
          .page(scan.fromId())
          .forEach(each -> client.deliver(-number, each, backlog.readyCount()));
    } else if (op instanceof Op.Purge) {
      for (Entry head = head(); head != null; head = head()) {
        remove(head);
      }
      backlog.restartTurns();
    } else if (op instanceof Op.Delete delete) {
      status =
          delete.ifEmpty() && backlog.readyCount() > 0
              ? Status.NOT_EMPTY
              : delete.ifUnused() && consumers.size() > 0 ? Status.IN_USE : Status.OK;
      if (status == Status.OK) {
        end(false, nowMs);
        owner.delete(this);
      }
    }
    if (number != 0) {
      client.send(new Event.Reply(number, status, before));
    } else if (status != Status.OK && op instanceof Op.Consume consume) {
      client.send(new Event.Cancelled(consume.consumer()));
    }
  }

  private Status consume(QueueSession client, Op.Consume options) {
    if (consumers.hasExclusive()
        || (options.exclusive() && (consumers.size() > 0 || settings.singleActiveConsumer()))) {
      return Status.EXCLUSIVE_USE;
    }
    int prefetch =
        options.prefetch() == 0 && settings.type() == QueueType.QUORUM
            ? QUORUM_PREFETCH
            : options.prefetch();
    consumers.add(new QueueConsumer(this, client, options, prefetch), settings);
    hadConsumer = true;
    return Status.OK;
  }

  private void change(QueueSession client, long consumerId, Consumer<QueueConsumer> change) {
    QueueConsumer consumer = consumers.find(client, consumerId);
    if (consumer != null) {
      change.accept(consumer);
      consumers.offer(consumer);
    }
  }

  private static void requirePermits(
      QueueConsumer consumer, boolean needsPermits, int permits, boolean wantsPermit) {
    consumer.needsPermits = needsPermits;
    consumer.permits = permits;
    consumer.wantsPermit = wantsPermit;
  }

  /** Offers messages again to a consumer whose session had no room. */
  public void wake(QueueConsumer consumer) {
    consumers.offer(consumer);
  }

  private void claim(QueueSession client, Op.Claim claim) {
    QueueConsumer consumer = consumers.find(client, claim.consumer());
    for (long claimed : claim.ids()) {
      Entry message = backlog.get(claimed);
      // Only a ready message can be claimed. A claim that comes after the pause may find that the
      // message has gone to another consumer, which then keeps it.
      if (message != null && backlog.take(message)) {
        hold(claimed, new Holder(client, consumer));
      }
    }
    if (consumer != null && consumer.unacked > 0) {
      consumers.resume(consumer, settings);
    }
  }

  private void hold(long messageId, Holder holder) {
    held.put(messageId, holder);
    if (holder.consumer != null) {
      holder.consumer.unacked++;
    }
  }

  /**
   * Settles a delivery. An ack removes the message even if it has since been requeued or given to
   * another session, because it has been processed. Any other outcome counts only from the session
   * that holds the message, so a late reject cannot take it from its new holder.
   */
  private void settle(QueueSession client, long messageId, Outcome outcome) {
    Entry message = backlog.get(messageId);
    Holder holder = held.get(messageId);
    if (message == null
        || (outcome != Outcome.ACK && (holder == null || !holder.client.equals(client)))) {
      return;
    }
    release(held.remove(messageId));
    switch (outcome) {
      case ACK -> {
        acked++;
        remove(message);
      }
      case DISCARD -> drop(message, DeathReason.REJECTED);
      case REQUEUE, ABANDON -> requeue(message, outcome);
      case RELEASE -> backlog.putBack(message, Backlog.Place.OWN);
    }
  }

  private void release(@Nullable Holder holder) {
    if (holder != null && holder.consumer != null) {
      holder.consumer.unacked--;
      consumers.offer(holder.consumer);
    }
  }

  private void requeue(Entry message, Outcome outcome) {
    if (settings.type() != QueueType.QUORUM) {
      backlog.putBack(message, Backlog.Place.OWN);
      hasRequeued = true;
      return;
    }
    int returns = message.returns() + 1;
    backlog.setReturns(message.id(), returns);
    owner.returned(id, message.id(), returns);
    if (returns > settings.deliveryLimit()) {
      drop(message, DeathReason.DELIVERY_LIMIT);
    } else if (outcome == Outcome.REQUEUE && settings.deliveryLimit() == QueueSettings.NONE) {
      // Without a limit, a message that is always refused would block the front for good.
      backlog.putLast(message, firstSequence);
    } else {
      backlog.putBack(message, Backlog.Place.FRONT);
    }
  }

  /**
   * Forgets a session whose link has broken. It may come back, so its messages do not count as
   * returned.
   *
   * @return whether it had a consumer or a message here
   */
  public boolean detach(QueueSession client, long nowMs) {
    boolean used = false;
    for (QueueConsumer consumer : consumers.list()) {
      if (consumer.client.equals(client)) {
        consumers.remove(consumer, settings);
        keptUntilMs = nowMs + SILENCE_MS;
        use(nowMs);
        used = true;
      }
    }
    for (var holds = held.entrySet().iterator(); holds.hasNext(); ) {
      var hold = holds.next();
      if (hold.getValue().client.equals(client)) {
        backlog.putBack(requireNonNull(backlog.get(hold.getKey())), Backlog.Place.OWN);
        release(hold.getValue());
        holds.remove();
        used = true;
      }
    }
    if (used) {
      pause(nowMs);
    }
    return used;
  }

  /** Delivers, expires and drops what is due, and deletes the queue if it is no longer used. */
  public void advance(long nowMs) {
    // During a pause, messages that look ready may be held by a session that has yet to claim them,
    // and consumers may be missing. So expiry, length limits and auto-delete wait too.
    if (isStopped() || isPaused(nowMs)) {
      return;
    }
    claimsDueMs = 0;
    pausedUntilMs = 0;
    if (nowMs >= unusedAtMs()) {
      end(true, nowMs);
      owner.delete(this);
      advance(nowMs);
      return;
    }
    long runningMs = nowMs - owner.downtimeMs(false);
    stalled = backlog.deadCount() > 0 && runningMs - deadLettersMovedMs >= STALLED_MS;
    if (runningMs - deadLettersMovedMs >= DeadLetterRetries.INTERVAL_MS) {
      maxDeadLetters = MAX_REFUSED_DEAD_LETTERS;
    }
    while (!delayed.isEmpty()
        && delayed.element().atMs <= nowMs
        && waitingDeadLetters() < maxDeadLetters) {
      deadLetters.add(delayed.remove().id);
    }
    hasMoreToDrop = !forwardsAll && dispatch(Math.min(nowMs, horizonMs()));
    hasRequeued = false;
    deadLettersMovedMs = backlog.deadCount() == 0 ? NEVER : Math.min(deadLettersMovedMs, runningMs);
    while (forwardsAll
        && backlog.readyCount() > 0
        && waitingDeadLetters() < MAX_WAITING_DEAD_LETTERS) {
      Entry head = requireNonNull(head());
      backlog.take(head);
      deadLetters.add(head.id());
    }
    retries.advance(nowMs);
    deadLettersPausedUntilMs = nowMs < deadLettersPausedUntilMs ? deadLettersPausedUntilMs : 0;
    while (!deadLetters.isEmpty() && deadLettersPausedUntilMs == 0 && owner.takesDeadLetter(this)) {
      long next = deadLetters.removeFirst();
      Entry message = backlog.get(next);
      if (message != null) {
        owner.forward(this, message);
      } else {
        retries.onRemoved(next);
      }
    }
    waitsForDeadLetters = waitingDeadLetters() >= maxDeadLetters;
  }

  private long waitingDeadLetters() {
    return deadLetters.size() + retries.size();
  }

  /** Returns when auto-delete or {@code x-expires} ends the queue, unless it is used again. */
  private long unusedAtMs() {
    if (consumers.size() > 0) {
      return NEVER;
    } else if (settings.autoDelete() && hadConsumer) {
      return keptUntilMs;
    }
    return Math.min(abandonedAtMs, expiry == null ? NEVER : expiry.atMs());
  }

  /**
   * Returns the time after which no message expires, because the queue's own deadline came first.
   */
  private long horizonMs() {
    return expiry == null || consumers.size() > 0 ? NEVER : expiry.horizonMs();
  }

  /** Returns whether it stopped before all that is expired or beyond the limit was dropped. */
  private boolean dispatch(long nowMs) {
    int drops = 0;
    for (Entry head = head(); head != null; head = head()) {
      // A message with a TTL of 0 expires only if no consumer takes it at once.
      boolean late =
          head.expiresAtMs() < nowMs || (head.expiresAtMs() == nowMs && head.delivered());
      boolean overflows = overflows();
      // A classic queue applies its limit after a requeue, before it asks its consumers.
      boolean displaced =
          overflows && (hasRequeued || head.delivered()) && settings.type() == QueueType.CLASSIC;
      QueueConsumer consumer = late || displaced ? null : consumers.next();
      boolean expired = head.expiresAtMs() <= nowMs;
      if (consumer != null) {
        consumer.credit -= head.size();
        consumer.permits = Math.max(0, consumer.permits - 1);
        deliver(head, new Holder(consumer.client, consumer), consumer.id);
        consumers.offer(consumer);
      } else if (!expired && !overflows) {
        break;
      } else if (++drops > MAX_DROPS || waitingDeadLetters() >= maxDeadLetters) {
        return true;
      } else {
        drop(head, expired ? DeathReason.EXPIRED : DeathReason.MAXLEN);
      }
    }
    return false;
  }

  private boolean overflows() {
    return settings.overflow() == Overflow.DROP_HEAD && exceedsLimit(0, 0);
  }

  private @Nullable Entry head() {
    return backlog.head(settings.type() == QueueType.QUORUM);
  }

  private void deliver(Entry message, Holder holder, long to) {
    backlog.take(message);
    hold(message.id(), holder);
    delivered++;
    if (message.delivered()) {
      redelivered++;
    } else {
      // The delivery leaves only after this entry is committed, so any later owner sets the
      // redelivered flag. The entry that is passed on below still has the flag as it was before.
      backlog.setDelivered(message.id(), true);
      owner.delivered(id, message.id());
    }
    holder.client.deliver(to, message, backlog.readyCount());
  }

  private void drop(Entry message, DeathReason death) {
    owner.countDeath(settings, death);
    if (settings.deadLetterExchange() == null) {
      remove(message);
    } else {
      // Invariant: the death is stored with its cause, so no later owner delivers the message.
      backlog.setDeath(message, death);
      owner.died(id, message, death);
      deadLetters.add(message.id());
    }
  }

  /** Ends {@link Owner#forward}. A dead letter that must be sent again waits a little. */
  public void onForwarded(long messageId, boolean again, boolean routed, long nowMs) {
    Entry message = backlog.get(messageId);
    maxDeadLetters =
        again || retries.size() > 0 ? MAX_REFUSED_DEAD_LETTERS : MAX_WAITING_DEAD_LETTERS;
    if (message != null && again) {
      if (!retries.isProbe(messageId)) {
        deadLettersPausedUntilMs = nowMs + DeadLetterRetries.INTERVAL_MS;
      }
      retries.onRefused(messageId, routed, nowMs);
      return;
    }
    retries.onRemoved(messageId);
    if (message != null) {
      deadLettersMovedMs = NEVER;
      remove(message);
    }
  }

  /** Offers waiting dead letters again soon. */
  public void onTopologyChanged(long nowMs) {
    retries.onTopologyChanged(nowMs);
  }

  public boolean hasDeadLetters() {
    return !isStopped() && backlog.deadCount() > 0;
  }

  /** Returns the size of the dead letter for which {@link Owner#takesDeadLetter} is asked. */
  public int nextDeadLetterBytes() {
    Entry message = backlog.get(deadLetters.first());
    return message == null ? 0 : message.size();
  }

  /** Ends {@link Owner#forward} for dead letters that were not sent. They keep their places. */
  public void onDeferred(List<Entry> messages, long nowMs) {
    for (int i = messages.size() - 1; i >= 0; i--) {
      deadLetters.addFirst(messages.get(i).id());
    }
    deadLettersPausedUntilMs = nowMs + DeadLetterRetries.INTERVAL_MS;
  }

  private void remove(Entry message) {
    backlog.remove(message);
    owner.removed(id, message);
  }

  /**
   * Ends the queue for its clients.
   *
   * @param unused whether nobody has asked for this. Only then do at-least-once dead letters keep
   *     waiting for a full queue, so that a deletion frees the disk
   */
  public void end(boolean unused, long nowMs) {
    // Invariant: timers take effect in the order of their deadlines. However late this runs, every
    // message that was due before the queue's end dies first, and no other does.
    long endMs = Math.min(nowMs, horizonMs());
    for (Entry head = head();
        head != null && (head.expiresAtMs() <= endMs || overflows());
        head = head()) {
      drop(head, head.expiresAtMs() <= endMs ? DeathReason.EXPIRED : DeathReason.MAXLEN);
    }
    drain(
        settings.deadLetterExchange(),
        settings.deadLetterKey(),
        unused && settings.deadLettersAtLeastOnce());
  }

  /** Gives up all but the dead letters, and goes on forwarding those. */
  public void drain(@Nullable String exchange, @Nullable String routingKey, boolean atLeastOnce) {
    stop();
    settings = QueueSettings.forwarding(settings.type(), exchange, routingKey, atLeastOnce);
    expiry = null;
    if (backlog.deadCount() > 0) {
      phase = Phase.DRAINING;
      backlog.forEach(message -> {
        if (message.death() == null) {
          remove(message);
        }
      });
    }
  }

  /** Cancels the consumers, and leaves the backlog alone from now on. */
  public void stop() {
    phase = Phase.STOPPED;
    held.clear();
    for (QueueConsumer consumer : consumers.list()) {
      consumers.remove(consumer, settings);
      consumer.client.send(new Event.Cancelled(consumer.id));
    }
  }

  /** Returns when {@link #advance} has something to do, if nothing else happens. */
  public long deadlineMs() {
    if (isStopped() || pausedUntilMs != 0) {
      return isStopped() ? NEVER : Math.max(pausedUntilMs, claimsDueMs);
    }
    long deadlineMs = deadLettersPausedUntilMs == 0 ? retries.dueMs() : deadLettersPausedUntilMs;
    if (!stalled && deadLettersMovedMs != NEVER) {
      deadlineMs = Math.min(deadlineMs, deadLettersMovedMs + owner.downtimeMs(false) + STALLED_MS);
    }
    deadlineMs = Math.min(deadlineMs, unusedAtMs());
    if (!waitsForDeadLetters) {
      Entry head = forwardsAll ? null : head();
      long headMs = head == null || head.expiresAtMs() > horizonMs() ? NEVER : head.expiresAtMs();
      deadlineMs = Math.min(deadlineMs, hasMoreToDrop ? 0 : headMs);
      deadlineMs = Math.min(deadlineMs, delayed.isEmpty() ? NEVER : delayed.element().atMs);
    } else if (maxDeadLetters == MAX_WAITING_DEAD_LETTERS && deadLettersMovedMs != NEVER) {
      deadlineMs =
          Math.min(
              deadlineMs,
              deadLettersMovedMs + owner.downtimeMs(false) + DeadLetterRetries.INTERVAL_MS);
    }
    return deadlineMs;
  }

  /** Returns the heap that the queue takes besides its backlog. */
  public long heapBytes() {
    return QUEUE_BYTES
        + backlog.ownerHeapBytes()
        + (long) HELD_BYTES * (held.size() + 2L * consumers.size())
        + deadLetters.heapBytes()
        + retries.heapBytes()
        + 40L * delayed.size();
  }

  /** Returns the id of the single active consumer, or 0. */
  public long activeConsumer() {
    return consumers.activeId();
  }

  public QueueStats stats() {
    // Invariant: every message is counted once. A delayed one counts as ready until it has left.
    return new QueueStats(
        backlog.count() - held.size() - backlog.deadCount(),
        held.size(),
        consumers.size(),
        backlog.readyBytes(),
        backlog.bytes() - backlog.readyBytes() - backlog.deadBytes(),
        heapBytes() + backlog.heapBytes(),
        published,
        delivered,
        redelivered,
        acked,
        owner.wallClockMs(Math.max(usedMs, publishedMs)),
        backlog.deadCount(),
        backlog.deadBytes());
  }
}
