package io.castellan.server.net;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jctools.queues.atomic.unpadded.MpscUnboundedAtomicUnpaddedArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Sends the responses of one connection in request order. Owned by the connection's event loop;
 * {@link ResponseSlot} and {@link #push} may be used from any thread.
 *
 * <p>A completed response waits for the earlier ones. Unless it completes while the event loop is
 * reading from this connection, it is queued. One event loop task then writes all queued responses
 * and flushes once.
 *
 * <p>The queue pauses reading, through the connection's {@link InboundBackpressureHandler}, in
 * three cases: too many requests or request bytes are outstanding, completed responses pile up
 * behind an earlier one, or the peer is not reading.
 *
 * <p>While the peer is not reading, completed responses stay in the queue. The channel therefore
 * buffers at most its high water mark plus one response. Unsolicited messages, such as watch
 * events, are the exception. Once the queue holds {@link #MAX_HELD} messages or {@link
 * #MAX_HELD_BYTES}, they are written to the channel anyway. Another handler in the pipeline must
 * then limit the unread bytes.
 */
public final class ResponseQueue {
  /**
   * The maximum number of responses and unsolicited messages, such as watch events, that are queued
   * for a peer that does not read.
   */
  static final int MAX_HELD = 1 << 16;

  /**
   * The maximum memory for the responses and unsolicited messages, such as watch events, that are
   * queued for a peer that is not reading.
   */
  static final long MAX_HELD_BYTES = 8 << 20;

  /** The server stops reading from a connection when its queued responses reach this many bytes. */
  static final long PAUSE_QUEUED_BYTES = 1 << 20;

  /**
   * The minimum size of a message that is added to a connection's count of queued bytes. Leaving
   * out smaller messages saves an atomic update for each. They are still subject to the limit on
   * the number of queued messages.
   */
  private static final int MIN_COUNTED_BYTES = 1024;

  /**
   * What the socket may hold unsent while the peer requests more than it reads. Filling a whole
   * send buffer of several megabytes takes about a millisecond of the event loop's turn.
   */
  private static final int BACKED_UP_SOCKET_BYTES = 128 * 1024;

  private static final int CHUNK = 16;

  private final Channel channel;
  private final InboundBackpressureHandler backpressure;
  private final ToIntFunction<Object> memoryBytes;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final int maxOutstanding;
  private final long maxOutstandingBytes;
  private final Consumer<Object> discard;
  private final Executor pushExecutor;
  private final ArrayDeque<Slot> slots = new ArrayDeque<>(2);

  /** Unpadded, because cache line padding would add over 500 bytes to every connection. */
  private final MpscUnboundedAtomicUnpaddedArrayQueue<Object> arrivals =
      new MpscUnboundedAtomicUnpaddedArrayQueue<>(CHUNK);

  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private Predicate<Object> isBulk = message -> false;
  private int unsentBulk;
  private boolean socketLimited;
  private long outstandingBytes;
  private int outstandingWeight;
  private boolean full;
  private boolean inputDrained;
  private volatile boolean closeRequested;
  private boolean paused;
  private boolean throttled;
  private boolean closing;
  private boolean inReadBurst;
  private boolean flushNeeded;
  private boolean inWrite;

  /**
   * Creates the response queue for one connection.
   *
   * @param backpressure the handler that pauses and resumes reading from the connection
   * @param maxOutstanding reading pauses when this many requests are outstanding, and resumes when
   *     half have completed; each request counts with the weight passed to {@link #next(int, int)}
   * @param maxOutstandingBytes the total size of outstanding requests at which reading pauses
   * @param memoryBytes returns the memory that a queued message holds; called on any thread
   * @param discard releases a message that will not be sent
   * @param pushExecutor runs the tasks that pass unsolicited messages, such as watch events, to the
   *     connection's event loop
   */
  public ResponseQueue(
      InboundBackpressureHandler backpressure,
      int maxOutstanding,
      long maxOutstandingBytes,
      ToIntFunction<Object> memoryBytes,
      Consumer<Object> discard,
      Executor pushExecutor) {
    this.backpressure = backpressure;
    this.channel = backpressure.channel();
    this.pushExecutor = pushExecutor;
    this.maxOutstanding = maxOutstanding;
    this.maxOutstandingBytes = maxOutstandingBytes;
    this.memoryBytes = memoryBytes;
    this.discard = discard;
    backpressure.countQueuedResponses(queuedBytes::get);
    backpressure.expectResponsesWhile(() -> !slots.isEmpty() || !arrivals.isEmpty());
  }

  /**
   * Holds back further requests while a bulk response is unsent. Such responses are large but hold
   * no memory, like file regions, and so leave the channel writable.
   */
  public void limitUnsent(Predicate<Object> bulk) {
    isBulk = bulk;
  }

  /**
   * Reserves a place in the response order for a request that was just read and whose memory use is
   * negligible. Call on the event loop.
   */
  public ResponseSlot next() {
    return next(0, 1);
  }

  /**
   * Reserves a place in the response order for the request that was just read. Call on the event
   * loop.
   *
   * @param requestBytes the memory that the request holds until its response is sent
   * @param weight how much the request counts towards {@code maxOutstanding}
   */
  public ResponseSlot next(int requestBytes, int weight) {
    Slot slot = new Slot(this, requestBytes, weight);
    slots.addLast(slot);
    outstandingBytes += requestBytes;
    outstandingWeight += weight;
    inReadBurst = true;
    updatePaused();
    return slot;
  }

  /**
   * Runs a task once the requests before the latest one have been answered, or the connection has
   * closed. Until then its request counts like a queued response. Call on the event loop, after
   * {@link #next}.
   */
  public void afterEarlierResponses(Runnable task) {
    if (slots.size() == 1) {
      task.run();
    } else {
      slots.getLast().onFirst = task;
      count(slots.getLast().requestBytes);
      updatePaused();
    }
  }

  /**
   * Closes the connection after the last response, because no more requests will arrive. Call on
   * the event loop.
   */
  public void onInputDrained() {
    inputDrained = true;
    drainArrivals();
  }

  /**
   * Flushes, all together, the responses that were written while the event loop was reading from
   * the socket. Call from the connection's {@code channelReadComplete}.
   */
  public void onReadComplete() {
    inReadBurst = false;
    flush();
    if (queuedBytes.get() > 0) {
      backpressure.onBacklogChanged();
    }
  }

  /**
   * Like {@link #onReadComplete}, but delays this connection's flush until the event loop has run
   * its pending tasks. Any responses that those tasks produce for other connections are sent before
   * this connection's.
   */
  public void onReadCompleteAfterTasks() {
    inReadBurst = false;
    if (flushNeeded) {
      Executor loop = channel.eventLoop();
      // Delay this connection's flush by two rounds of event loop tasks. Tasks in the first round
      // may queue responses for other connections, and those responses should be sent first.
      loop.execute(() -> loop.execute(this::flush));
    }
  }

  /**
   * Returns the number of requests awaiting a response, or 0 once the connection is closing. Call
   * on the event loop.
   */
  public int outstanding() {
    return closing ? 0 : slots.size();
  }

  /** Returns the number of completed responses that the event loop has not taken. Thread-safe. */
  public int waiting() {
    return arrivals.size();
  }

  /**
   * Sends an unsolicited message, such as a watch event, after every response that the calling
   * thread has already completed. May be called on any thread.
   *
   * <p>The message does not wait for outstanding requests, so the caller must first complete any
   * responses that have to precede it.
   */
  public void push(Object message) {
    count(countedBytes(message));
    submit(message, pushExecutor);
  }

  /**
   * Resumes reading and writing if possible. Call from the connection's {@code
   * channelWritabilityChanged}.
   */
  public void onWritabilityChanged() {
    updatePaused();
    // A response that is flushed in parts can cause this event before all its parts are written.
    // The next response must wait until that write returns.
    if (channel.isWritable() && !inWrite) {
      drainArrivals();
    }
  }

  /**
   * Pauses or resumes reading for an external reason, such as a full lane. Call on the event loop.
   */
  public void pause(boolean pause) {
    paused = pause;
    updatePaused();
  }

  /**
   * Turns throttling on or off. The server reads from a throttled connection only while that
   * connection has no outstanding requests. Call on the event loop.
   */
  public void setThrottled(boolean throttle) {
    throttled = throttle;
    updatePaused();
  }

  /**
   * Returns whether the connection is {@linkplain #setThrottled throttled}. Call on the event loop.
   */
  public boolean isThrottled() {
    return throttled;
  }

  /** Releases all unsent messages. Call from the connection's {@code channelInactive}. */
  public void onInactive() {
    closing = true;
    for (Slot slot : slots) {
      slot.discard();
      slot.startWaitingTask();
    }
    slots.clear();
    // On a closing connection, drainArrivals() releases the queued messages instead of writing
    // them. Some may still be queued because the peer was not reading.
    drainArrivals();
  }

  private void updatePaused() {
    // Once the limit on outstanding requests is reached, resume reading only after half of them
    // have completed. Resuming after every response would read requests one at a time and defeat
    // batching.
    full =
        outstandingWeight >= maxOutstanding
            || (full && outstandingWeight > maxOutstanding - maxOutstanding / 2);
    boolean read =
        !paused
            && !closing
            && !full
            && !(throttled && outstandingWeight > 0)
            && queuedBytes.get() < PAUSE_QUEUED_BYTES
            && outstandingBytes < maxOutstandingBytes
            && channel.isWritable();
    backpressure.setPaused(!read);
  }

  private int countedBytes(@Nullable Object message) {
    int bytes = message == null ? 0 : memoryBytes.applyAsInt(message);
    return bytes < MIN_COUNTED_BYTES ? 0 : bytes;
  }

  private void count(int bytes) {
    if (bytes != 0) {
      queuedBytes.addAndGet(bytes);
    }
  }

  private void submit(Object slotOrMessage, Executor executor) {
    if (channel.eventLoop().inEventLoop() && inReadBurst && arrivals.isEmpty() && mayWrite()) {
      // No flush is needed here. The channel is flushed when the event loop has finished its
      // current read from the socket.
      take(slotOrMessage);
      return;
    }
    arrivals.offer(slotOrMessage);
    if (drainScheduled.compareAndSet(false, true)) {
      try {
        executor.execute(this::drainArrivals);
      } catch (RejectedExecutionException eventLoopEnded) {
        releaseArrivals();
      }
    }
  }

  /**
   * Releases the queued messages after the event loop has shut down and can no longer access the
   * queue.
   */
  private void releaseArrivals() {
    Object arrival;
    while ((arrival = arrivals.poll()) != null) {
      if (arrival instanceof Slot slot) {
        slot.discard();
      } else {
        discard.accept(arrival);
      }
    }
  }

  private void drainArrivals() {
    drainScheduled.set(false);
    Object arrival;
    while (mayWrite() && (arrival = arrivals.poll()) != null) {
      take(arrival);
    }
    if (inputDrained && !closing && slots.isEmpty() && arrivals.isEmpty()) {
      closeAfterWrites();
    }
    updatePaused();
    if (closeRequested && !closing) {
      backpressure.closeIfStalled();
    }
    if (flushNeeded) {
      flush();
    } else {
      backpressure.onBacklogChanged();
    }
  }

  private boolean mayWrite() {
    return closing
        || channel.isWritable()
        || arrivals.size() >= MAX_HELD
        || queuedBytes.get() >= MAX_HELD_BYTES;
  }

  private void take(Object slotOrMessage) {
    if (slotOrMessage instanceof Slot slot) {
      slot.onArrived();
      writeReady();
    } else {
      count(-countedBytes(slotOrMessage));
      write(slotOrMessage, null);
    }
  }

  /**
   * Writes the completed responses in request order. A response cannot overtake a watch event that
   * was queued earlier, because other threads pass both to the event loop through the same queue.
   */
  private void writeReady() {
    Slot head;
    while (!closing && (head = slots.peekFirst()) != null && head.arrived) {
      slots.pollFirst();
      outstandingBytes -= head.requestBytes;
      outstandingWeight -= head.weight;
      count(-head.responseBytes);
      if (head.message != null) {
        write(head.message, head.observer);
      }
      if (head.thenClose) {
        closeAfterWrites();
      }
    }
    if (!slots.isEmpty()) {
      slots.getFirst().startWaitingTask();
    }
    updatePaused();
  }

  private void write(Object message, ResponseSlot.@Nullable SendObserver observer) {
    if (closing) {
      discard.accept(message);
      return;
    }
    inWrite = true;
    try {
      boolean bulk = isBulk.test(message);
      if (bulk) {
        unsentBulk++;
        backpressure.setHolding(true);
      }
      if (observer != null) {
        observer.onSending();
      }
      if (bulk || observer != null) {
        channel.write(message).addListener(sent -> onSent(sent, bulk, observer));
      } else {
        channel.write(message, channel.voidPromise());
      }
    } finally {
      inWrite = false;
    }
    flushNeeded = true;
  }

  private void onSent(Future<?> sent, boolean bulk, ResponseSlot.@Nullable SendObserver observer) {
    if (bulk) {
      backpressure.setHolding(--unsentBulk > 0);
    }
    if (observer != null && sent.isSuccess()) {
      observer.onSent();
    }
    if (!sent.isSuccess() && channel.isRegistered()) {
      channel.pipeline().fireExceptionCaught(sent.cause()); // As a void promise does.
    }
  }

  /** Sets TCP_NOTSENT_LOWAT (tcp(7)), for which 0 is the system's default. */
  private void limitSocket(boolean limit) {
    if (limit != socketLimited && channel instanceof EpollSocketChannel socket && socket.isOpen()) {
      socketLimited = limit;
      socket.config().setTcpNotSentLowAt(limit ? BACKED_UP_SOCKET_BYTES : 0);
    }
  }

  private void flush() {
    if (flushNeeded) {
      flushNeeded = false;
      if (unsentBulk > 0) {
        limitSocket(unsentBulk > 1 || backpressure.hasHeldInput());
      }
      channel.flush();
    }
  }

  private void closeAfterWrites() {
    closing = true;
    flushNeeded = false;
    backpressure.closeAfterWrites();
  }

  /**
   * A placeholder in the queue for the response to one request. It ensures that responses are sent
   * in request order.
   */
  private static final class Slot implements ResponseSlot {
    private static final AtomicIntegerFieldUpdater<Slot> STATE =
        AtomicIntegerFieldUpdater.newUpdater(Slot.class, "state");
    private static final int OPEN = 0;
    private static final int CLAIMED = 1;
    private static final int DONE = 2;
    private static final int DISCARDED = 3;

    private final ResponseQueue queue;
    private final int requestBytes;
    private final int weight;
    private int responseBytes;
    private volatile int state;
    private @Nullable Object message;
    private boolean thenClose;
    // Whether the completed response has reached the event loop and may be written. Owned by the
    // event loop.
    private boolean arrived;

    /** The task of {@link #afterEarlierResponses}. Owned by the event loop. */
    private @Nullable Runnable onFirst;

    /** Owned by the event loop. */
    private @Nullable SendObserver observer;

    Slot(ResponseQueue queue, int requestBytes, int weight) {
      this.weight = weight;
      this.queue = queue;
      this.requestBytes = requestBytes;
    }

    @Override
    public void observe(SendObserver newObserver) {
      observer = newObserver;
    }

    @Override
    public void send(Object message) {
      complete(message, false);
    }

    @Override
    public void skip() {
      complete(null, false);
    }

    @Override
    public void sendAndClose(Object message) {
      complete(message, true);
    }

    @Override
    public void close() {
      complete(null, true);
    }

    private void complete(@Nullable Object message, boolean thenClose) {
      if (!STATE.compareAndSet(this, OPEN, CLAIMED)) {
        discardMessage(message);
        return;
      }
      this.message = message;
      this.thenClose = thenClose;
      this.responseBytes = queue.countedBytes(message);
      if (!STATE.compareAndSet(this, CLAIMED, DONE)) {
        // The connection closed and discarded this response slot concurrently, so release the
        // response instead of sending it.
        discardMessage(message);
        return;
      }
      queue.count(responseBytes);
      if (thenClose) {
        queue.closeRequested = true;
      }
      queue.submit(this, queue.channel.eventLoop());
    }

    /**
     * Marks the response as ready to write, unless the connection has closed in the meantime.
     * Called on the event loop once another thread has handed the completed response over.
     */
    void onArrived() {
      arrived = state == DONE;
    }

    void startWaitingTask() {
      if (onFirst != null) {
        queue.channel.eventLoop().execute(onFirst); // The caller is iterating over the slots.
        onFirst = null;
        queue.count(-requestBytes);
      }
    }

    /**
     * Discards this response slot because the connection has closed. If the request completes
     * later, the completing thread releases the response.
     */
    void discard() {
      int before = STATE.getAndSet(this, DISCARDED);
      if (before == DONE) {
        discardMessage(message);
      }
    }

    private void discardMessage(@Nullable Object unsent) {
      if (unsent != null) {
        queue.discard.accept(unsent);
      }
    }
  }
}
