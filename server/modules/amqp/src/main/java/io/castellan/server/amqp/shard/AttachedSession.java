package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.queue.QueueConsumer;
import io.castellan.server.amqp.queue.QueueSession;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One attempt of a session, as the leader of a shard sees it. Owned by the shard's lane. */
final class AttachedSession implements QueueSession {
  /** While memory is low, a consumer without a prefetch limit gets no more than this. */
  private static final int LOW_MEMORY_PREFETCH = 1000;

  private static final Event UNREAD = new Event.PermitEnded(0);

  final Link link;
  final long session;
  final int attempt;

  /** Requests that wait for newer definitions, for a paused queue, or for the window. */
  final Deque<ShardApi.Request> waiting = new ArrayDeque<>();

  /** The consumers that {@link #hasRoom} has refused. */
  final Set<QueueConsumer> blocked = new LinkedHashSet<>();

  /** The mark of earlier attempts, up to which publishes are repeats. */
  final Block.Mark repeated;

  /** The index of the first waiting request's next operation, or -1 before its unnumbered ones. */
  int nextOp = -1;

  /** The number of the last operation that was applied. The next response confirms up to it. */
  @Nullable ScheduledTaskHandle retry;

  long applied;
  long lastRejected;

  /** The bytes of deliveries that may still be sent. The last message may take it below zero. */
  long window = ShardApi.WINDOW_BYTES;

  /** Whether the current block must store a new mark for this session. */
  boolean hasPublished;

  private final BlockCommitter committer;
  private final ShardHost host;
  private final Set<AttachedSession> due;
  private List<Event> events = new ArrayList<>();

  /**
   * Attaches a session.
   *
   * @param due the attachments that get a response after the current block
   */
  AttachedSession(
      Link link,
      ShardApi.Request request,
      Block.Mark repeated,
      BlockCommitter committer,
      ShardHost host,
      Set<AttachedSession> due) {
    this.link = link;
    this.session = request.session();
    this.attempt = request.attempt();
    this.repeated = repeated;
    this.lastRejected = repeated.lastRejected();
    this.committer = committer;
    this.host = host;
    this.due = due;
  }

  @Override
  public boolean hasRoom(QueueConsumer consumer) {
    boolean room = window > 0 && (consumer.unacked() < LOW_MEMORY_PREFETCH || !host.isMemoryLow());
    if (!room) {
      blocked.add(consumer);
    }
    return room;
  }

  @Override
  public void deliver(long to, Entry entry, long ready) {
    if (entry.size() >= MessageMemory.LARGE_BYTES && link.level() >= FormatLevel.TAGGED) {
      send(delivery(to, entry, ready, Event.Deliver.DEFERRED));
      return;
    }
    window -= entry.size();
    // A placeholder keeps the delivery's place among the events. The committer completes the read,
    // which replaces it, before it runs the action that sends this list.
    List<Event> list = events;
    int index = list.size();
    send(UNREAD);
    committer.read(
        entry.location(),
        message -> list.set(index, delivery(to, entry, ready, message.forLevel(link.level()))));
  }

  private static Event delivery(long to, Entry entry, long ready, Message message) {
    return new Event.Deliver(
        to, entry.id(), entry.delivered(), entry.returns(), ready, entry.size(), message);
  }

  @Override
  public void send(Event event) {
    if (events.isEmpty()) {
      due.add(this);
    }
    events.add(event);
  }

  /** Sends what has happened so far, once the current block is committed. */
  void respond() {
    ShardApi.Response response = new ShardApi.Response(session, attempt, applied, events);
    events = new ArrayList<>();
    committer.afterCommit(() -> link.send(ShardApi.RESPONSE, response));
  }
}
