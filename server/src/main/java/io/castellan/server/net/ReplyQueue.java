package io.castellan.server.net;

import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jctools.queues.MpscUnboundedArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Puts the answers of one connection back into the order of its requests. Owned by the connection's
 * event loop; {@link Reply} and {@link #push} may be used from any thread.
 *
 * <p>An answer that is ready waits for those before it. Answers that come from other threads, or on
 * the event loop but not while it reads from this connection, are collected in a queue and carried
 * over in one hop per burst, however many there are, and the channel is flushed once at its end.
 *
 * <p>It also pauses the connection's {@link RequestGate}: while too many requests or request bytes
 * are unanswered, while completed responses wait behind an earlier one, and while the peer does not
 * read. In the last case completed responses stay in the queue, so the channel never holds more
 * than its high water mark and one response. Only pushed messages can grow beyond that: when {@link
 * #MAX_HELD} messages or {@link #MAX_HELD_BYTES} wait they go to the channel regardless, and a
 * handler of the pipeline that counts bytes decides how much is too much.
 */
public final class ReplyQueue {
  /** How many answers and pushed messages wait for a peer that does not read. */
  static final int MAX_HELD = 1 << 16;

  /** How much memory they may hold. */
  static final long MAX_HELD_BYTES = 8 << 20;

  /** So many bytes of completed responses in the queue pause the input. */
  static final long PAUSE_QUEUED_BYTES = 1 << 20;

  /** Smaller messages are bounded by their number, which spares them an atomic update. */
  private static final int MIN_COUNTED_BYTES = 1024;

  private static final int CHUNK = 16;

  private final Channel channel;
  private final RequestGate gate;
  private final ToIntFunction<Object> memoryBytes;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final int maxOutstanding;
  private final long maxOutstandingBytes;
  private final Consumer<Object> discard;
  private final Executor pushes;
  private final ArrayDeque<Slot> slots = new ArrayDeque<>();
  private final MpscUnboundedArrayQueue<Object> arrivals = new MpscUnboundedArrayQueue<>(CHUNK);
  private final AtomicBoolean hopScheduled = new AtomicBoolean();
  private long outstandingBytes;
  private int outstandingWeight;
  private boolean full;
  private boolean inputDrained;
  private volatile boolean closeRequested;
  private boolean paused;
  private boolean heldBack;
  private boolean closing;
  private boolean inReadBurst;
  private boolean flushNeeded;

  /**
   * @param gate the connection's
   * @param maxOutstanding the total weight of unanswered requests that pauses the input, until half
   *     of it is answered
   * @param maxOutstandingBytes their total size that pauses the input
   * @param memoryBytes how much memory a message holds while it waits; any thread
   * @param discard releases a message that will not be sent
   * @param pushes runs tasks on the connection's event loop that carry pushed messages over
   */
  public ReplyQueue(
      RequestGate gate,
      int maxOutstanding,
      long maxOutstandingBytes,
      ToIntFunction<Object> memoryBytes,
      Consumer<Object> discard,
      Executor pushes) {
    this.gate = gate;
    this.channel = gate.channel();
    this.pushes = pushes;
    this.maxOutstanding = maxOutstanding;
    this.maxOutstandingBytes = maxOutstandingBytes;
    this.memoryBytes = memoryBytes;
    this.discard = discard;
    gate.countQueuedResponses(queuedBytes::get);
  }

  /** The slot of the request that was just read, of no size to speak of. On the event loop. */
  public Reply next() {
    return next(0, 1);
  }

  /**
   * The slot of the request that was just read. On the event loop.
   *
   * @param requestBytes what the request holds in memory until it is answered
   * @param weight what it counts towards {@code maxOutstanding}
   */
  public Reply next(int requestBytes, int weight) {
    Slot slot = new Slot(this, requestBytes, weight);
    slots.addLast(slot);
    outstandingBytes += requestBytes;
    outstandingWeight += weight;
    inReadBurst = true;
    adjustReading();
    return slot;
  }

  /** No request will follow: close the connection after the last response. On the event loop. */
  public void onInputDrained() {
    inputDrained = true;
    takeArrivals();
  }

  /**
   * To be called from the connection's {@code channelReadComplete}: what the burst answered goes
   * out in one flush.
   */
  public void onReadComplete() {
    inReadBurst = false;
    flush();
    if (queuedBytes.get() > 0) {
      gate.onBacklogChanged();
    }
  }

  /**
   * The same, but the flush comes after the tasks that wait for the event loop, and after what
   * those answer on other connections.
   */
  public void onReadCompleteAfterTasks() {
    inReadBurst = false;
    if (flushNeeded) {
      Executor loop = channel.eventLoop();
      loop.execute(() -> loop.execute(this::flush)); // their answers take a hop of their own
    }
  }

  /**
   * How many requests wait for an answer that they may still get: none once the connection is about
   * to close. On the event loop.
   */
  public int outstanding() {
    return closing ? 0 : slots.size();
  }

  /**
   * Send a message that answers no request (a watch event), after every answer that was completed
   * before this call by the same thread. From any thread.
   *
   * <p>It does not wait for unanswered requests: who pushes must have completed, before, the
   * answers that must come first.
   */
  public void push(Object message) {
    count(countedBytes(message));
    arrive(message, pushes);
  }

  /** To be called from the connection's {@code channelWritabilityChanged}. */
  public void onWritabilityChanged() {
    adjustReading();
    if (channel.isWritable()) {
      takeArrivals();
    }
  }

  /**
   * Keep reading stopped, or let it go on, for a reason outside (a lane that is full). On the event
   * loop.
   */
  public void pause(boolean pause) {
    paused = pause;
    adjustReading();
  }

  /**
   * Let the connection ask for more only while it has all its answers, or as usual again. On the
   * event loop.
   */
  public void holdBack(boolean holdBack) {
    heldBack = holdBack;
    adjustReading();
  }

  /** Whether the connection is {@linkplain #holdBack held back}. On the event loop. */
  public boolean isHeldBack() {
    return heldBack;
  }

  /**
   * Release what will never be sent. To be called from the connection's {@code channelInactive}.
   */
  public void onInactive() {
    closing = true;
    for (Slot slot : slots) {
      slot.discard();
    }
    slots.clear();
    takeArrivals(); // those that waited for the peer to read are released
  }

  private void adjustReading() {
    // Resuming for every single response would hand the lanes ever smaller batches.
    full =
        outstandingWeight >= maxOutstanding
            || (full && outstandingWeight > maxOutstanding - maxOutstanding / 2);
    boolean read =
        !paused
            && !closing
            && !full
            && !(heldBack && outstandingWeight > 0)
            && queuedBytes.get() < PAUSE_QUEUED_BYTES
            && outstandingBytes < maxOutstandingBytes
            && channel.isWritable();
    gate.setPaused(!read);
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

  private void arrive(Object slotOrMessage, Executor carrier) {
    if (channel.eventLoop().inEventLoop() && inReadBurst && arrivals.isEmpty() && mayWrite()) {
      take(slotOrMessage); // flushed at the end of the burst
      return;
    }
    arrivals.offer(slotOrMessage);
    if (hopScheduled.compareAndSet(false, true)) {
      try {
        carrier.execute(this::takeArrivals);
      } catch (RejectedExecutionException eventLoopEnded) {
        releaseArrivals();
      }
    }
  }

  /**
   * The server is going down and the event loop with it: nobody else touches the queue any more.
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

  private void takeArrivals() {
    hopScheduled.set(false);
    Object arrival;
    while (mayWrite() && (arrival = arrivals.poll()) != null) {
      take(arrival);
    }
    if (inputDrained && !closing && slots.isEmpty() && arrivals.isEmpty()) {
      closeAfterWrites();
    }
    adjustReading();
    if (closeRequested && !closing) {
      gate.closeIfStalled();
    }
    if (flushNeeded) {
      flush();
    } else {
      gate.onBacklogChanged();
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
      write(slotOrMessage);
    }
  }

  /**
   * A slot may be done already and not have arrived yet: then a message that was pushed before it
   * may still be among the arrivals, and must go out first.
   */
  private void writeReady() {
    Slot head;
    while (!closing && (head = slots.peekFirst()) != null && head.arrived) {
      slots.pollFirst();
      outstandingBytes -= head.requestBytes;
      outstandingWeight -= head.weight;
      count(-head.responseBytes);
      if (head.message != null) {
        write(head.message);
      }
      if (head.thenClose) {
        closeAfterWrites();
      }
    }
    adjustReading();
  }

  private void write(Object message) {
    if (closing) {
      discard.accept(message);
      return;
    }
    channel.write(message, channel.voidPromise());
    flushNeeded = true;
  }

  private void flush() {
    if (flushNeeded) {
      flushNeeded = false;
      channel.flush();
    }
  }

  private void closeAfterWrites() {
    closing = true;
    flushNeeded = false;
    gate.closeAfterWrites();
  }

  /** One request's place in the order. */
  private static final class Slot implements Reply {
    private static final AtomicIntegerFieldUpdater<Slot> STATE =
        AtomicIntegerFieldUpdater.newUpdater(Slot.class, "state");
    private static final int OPEN = 0;
    private static final int CLAIMED = 1;
    private static final int DONE = 2;
    private static final int DISCARDED = 3;

    private final ReplyQueue queue;
    private final int requestBytes;
    private final int weight;
    private int responseBytes;
    private volatile int state;
    private @Nullable Object message;
    private boolean thenClose;
    // Owned by the event loop.
    private boolean arrived;

    Slot(ReplyQueue queue, int requestBytes, int weight) {
      this.weight = weight;
      this.queue = queue;
      this.requestBytes = requestBytes;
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
        discardMessage(message); // discarded while it was being completed
        return;
      }
      queue.count(responseBytes);
      if (thenClose) {
        queue.closeRequested = true;
      }
      queue.arrive(this, queue.channel.eventLoop());
    }

    /** It is this slot's turn among the arrivals; it has been completed, or discarded since. */
    void onArrived() {
      arrived = state == DONE;
    }

    /** The connection is gone: whoever completes later releases its own message. */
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
