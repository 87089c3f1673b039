package io.castellan.server.lane;

import io.netty.util.concurrent.FastThreadLocal;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single-threaded executor with one queue, which owns mutable objects.
 *
 * <p>The thread that is running the lane's tasks <em>holds</em> the lane, and only that thread may
 * access the lane's state. Normally the holder is the lane's own thread. If the lane is idle and
 * its tasks never block, {@link #executeInline} lets the submitting thread hold the lane and run
 * the task itself. This saves one thread wake-up for the task and another for its response. A
 * submitter never waits to become the holder.
 *
 * <p>Tasks run one at a time, in submission order per submitter. When the queue is empty, or after
 * {@link #MAX_BATCH} tasks, the lane runs its {@link #onDrained} hooks in registration order. A
 * hook may queue more tasks.
 *
 * <p>An exception from a task or hook means that an invariant is broken. The lane stops
 * immediately, so that no task uses possibly corrupt state. It then calls its failure handler,
 * which stops the server. Everything that was acknowledged is already on disk.
 *
 * <p>Tests and simulations can leave a lane unstarted and run its tasks on their own thread with
 * {@link #runOnce}.
 */
public final class Lane implements Executor, Watchdog.Worker, AutoCloseable {
  /**
   * The maximum number of tasks that run before the lane calls the hooks registered with {@link
   * #onDrained}.
   */
  public static final int MAX_BATCH = 1024;

  /**
   * The maximum number of tasks that a caller runs inline. The lane's thread runs the rest, because
   * the caller has its own work.
   */
  static final int MAX_INLINE_BATCH = 16;

  private static final Logger log = LoggerFactory.getLogger(Lane.class);
  private static final int QUEUE_CHUNK_SIZE = 1024;

  /** 73 years. Deadlines are ordered by their difference, which must not overflow. */
  private static final long MAX_DELAY_MS = Long.MAX_VALUE / 4 / 1_000_000;

  private final String name;
  private final int capacity;
  private final Clock clock;
  private final BiConsumer<Lane, Throwable> onFailure;
  private final MpscUnboundedAtomicArrayQueue<Runnable> queue =
      new MpscUnboundedAtomicArrayQueue<>(QUEUE_CHUNK_SIZE);
  private final PriorityQueue<ScheduledTaskHandle> timers =
      new PriorityQueue<>(ScheduledTaskHandle::compareTo);
  private final List<Runnable> drainedHooks = new ArrayList<>();
  private final CountDownLatch stopped = new CountDownLatch(1);

  private final AtomicReference<@Nullable Thread> holder = new AtomicReference<>();

  private final AtomicBoolean threadStarted = new AtomicBoolean();

  /**
   * The lane's progress counter. Only the thread that is currently running the lane's tasks writes
   * it.
   */
  private final AtomicLong progress = new AtomicLong();

  private volatile @Nullable Thread thread;
  private volatile boolean threadWaitsForHold;
  private volatile boolean closing;
  private volatile boolean failed;
  private volatile boolean blocking;
  private volatile boolean vital;
  private volatile @Nullable TaskObserver observer;
  // The following fields are accessed only by the thread that is currently running the lane's
  // tasks.
  private long timerSequence;
  private boolean inline;
  private @Nullable Runnable handedOver;
  private @Nullable ScheduledTaskHandle wakeUpTimer;

  /**
   * Creates a lane without starting it.
   *
   * @param name the thread name
   * @param capacity the queue depth at which {@link #tryExecute} rejects tasks
   * @param clock the clock for timers
   * @param onFailure called on the lane with the throwable that stopped it
   */
  public Lane(String name, int capacity, Clock clock, BiConsumer<Lane, Throwable> onFailure) {
    this.name = name;
    this.capacity = capacity;
    this.clock = clock;
    this.onFailure = onFailure;
  }

  /**
   * Declares that this lane's tasks may block. {@link #execute} then acts as {@link
   * #executeOnLaneThread}, so that a thread that runs its own task inline never picks up one of
   * them.
   */
  public void markBlocking() {
    blocking = true;
  }

  /**
   * Declares that the node cannot serve without this lane, and that its tasks never wait for
   * another node or an operator. The {@link Watchdog} then watches it. Call before its first task.
   */
  public void markVital() {
    vital = true;
  }

  /** Receives the times of each queued task, on the thread that ran it. */
  public interface TaskObserver {
    void onTask(long queuedNanos, long runNanos);
  }

  /** Times the tasks that are queued from now on. Timers and hooks are left out. Thread-safe. */
  public void observe(TaskObserver newObserver) {
    observer = newObserver;
  }

  /** Starts the lane's thread. */
  public void start() {
    startOnDemand();
    wakeThread();
  }

  /**
   * Starts the lane, but its thread only when there is work for it. A lane that is never used then
   * costs no thread.
   */
  public void startOnDemand() {
    boolean hasTimers = !timers.isEmpty();
    thread = new LaneThread();
    if (hasTimers || !queue.isEmpty()) {
      wakeThread();
    }
  }

  private void wakeThread() {
    Thread laneThread = thread;
    if (laneThread == null) {
      return;
    }
    if (!threadStarted.get() && threadStarted.compareAndSet(false, true)) {
      laneThread.start();
    } else {
      LockSupport.unpark(laneThread);
    }
  }

  /**
   * Submits new work unless the queue is full.
   *
   * @return false if the task was rejected; the caller should stop reading from the sender
   */
  public boolean tryExecute(Runnable task) {
    if (closing || queue.size() >= capacity) {
      return false;
    }
    execute(task);
    return true;
  }

  /**
   * Submits a task even if the queue is full. Use it for follow-up steps of work that was already
   * accepted.
   */
  @Override
  public void execute(Runnable task) {
    enqueue(blocking ? new LaneThreadTask(task) : task);
    wake();
  }

  /**
   * Like {@link #execute}, for a task that may block or take long. The task always runs on the
   * lane's own thread, never on a submitting thread. So do the tasks that are queued behind it.
   */
  public void executeOnLaneThread(Runnable task) {
    enqueueForLaneThread(task);
    wake();
  }

  /** Like {@link #enqueue}, for a task that must run on the lane's own thread. */
  public void enqueueForLaneThread(Runnable task) {
    enqueue(new LaneThreadTask(task));
  }

  private record LaneThreadTask(Runnable task) implements Runnable {
    @Override
    public void run() {
      task.run();
    }
  }

  /**
   * Queues a task without waking the lane. The caller must call {@link #wake} or {@link #runInline}
   * soon, typically after queueing more tasks. The task may run before that call if a thread is
   * already running the lane's tasks.
   *
   * <p>{@code wake} and {@code runInline} check whether a thread is already running the lane's
   * tasks. They need a full memory fence before that check, because the queue publishes tasks with
   * release stores only. Without the fence, the check could see a running thread that has not seen
   * the new task, and the task would never run.
   */
  public void enqueue(Runnable task) {
    TaskObserver current = observer;
    queue.offer(current == null ? task : timed(task, current));
  }

  private Runnable timed(Runnable task, TaskObserver times) {
    long queuedNanos = clock.nanoTime();
    Runnable timed =
        () -> {
          long startNanos = clock.nanoTime();
          task.run();
          times.onTask(startNanos - queuedNanos, clock.nanoTime() - startNanos);
        };
    return task instanceof LaneThreadTask ? new LaneThreadTask(timed) : timed;
  }

  /**
   * Wakes the lane's thread, unless some thread is already running the lane's tasks. May be called
   * on any thread after {@link #enqueue}.
   */
  public void wake() {
    // The memory fence makes the queued task visible to other threads before the check below, which
    // tests whether one of them is running the lane. See enqueue().
    VarHandle.fullFence();
    if (holder.get() == null) {
      wakeThread();
    }
  }

  /**
   * Submits a task and runs it on the calling thread if the lane is idle. Use this only if the
   * lane's tasks never block, and the caller can afford to run a few other queued tasks too. Never
   * rejects a task.
   *
   * <p>The task may have run when this method returns, or may run later on another thread. Either
   * way it runs after the tasks that this thread queued earlier. When called from one of the lane's
   * own tasks, this method only queues the new task.
   */
  public void executeInline(Runnable task) {
    enqueue(task);
    runInline();
  }

  /**
   * Like {@link #executeInline}, but rejects new work when the queue is full, as {@link
   * #tryExecute} does.
   */
  public boolean tryExecuteInline(Runnable task) {
    if (closing || queue.size() >= capacity) {
      return false;
    }
    executeInline(task);
    return true;
  }

  /**
   * If the lane is idle, runs the tasks that were queued with {@link #enqueue} on the calling
   * thread, as {@link #executeInline} does.
   */
  public void runInline() {
    // Make the queued task visible to other threads before checking whether another thread is
    // running the lane. See enqueue() for why this memory fence is needed.
    VarHandle.fullFence();
    Thread caller = Thread.currentThread();
    // If another thread is running the lane, the task is not lost: that thread checks the queue
    // again after it releases the lane.
    if (thread == null || threadWaitsForHold || !holder.compareAndSet(null, caller)) {
      // Leave the tasks in the queue if the lane has not started, or if another thread is running
      // them. Also leave them if the lane's own thread is waiting to run, because it may have
      // timers that are due.
      return;
    }
    try {
      inline = true;
      drainInline();
      inline = false;
    } catch (Throwable cause) {
      fail(cause);
      // Keep holding the lock of the failed lane, so that no further task can run on it.
      return;
    }
    boolean threadHasWork = handedOver != null || !Objects.equals(timers.peek(), wakeUpTimer);
    holder.set(null);
    if (threadHasWork || threadWaitsForHold || closing || !queue.isEmpty()) {
      wakeThread();
    }
  }

  /**
   * Runs the queued tasks on the calling thread, but leaves timers to the lane's own thread. Tasks
   * that are submitted in the meantime also run here, which is cheaper than waking the lane's
   * thread. At most {@code MAX_INLINE_BATCH} tasks run per call.
   */
  private void drainInline() {
    int ran = 0;
    int ranInBatch;
    do {
      ranInBatch = drain(0, MAX_INLINE_BATCH - ran);
      ran += ranInBatch;
    } while (ranInBatch > 0 && ran < MAX_INLINE_BATCH && !queue.isEmpty() && !threadWaitsForHold);
  }

  /**
   * Returns whether the current task is running inline on a submitting thread rather than on the
   * lane's own thread. Call only from a task of this lane.
   */
  public boolean isRunningInline() {
    return !Thread.currentThread().equals(thread);
  }

  /**
   * Returns whether the current task has borrowed a submitter's thread, and may {@link #handOver}.
   */
  public boolean canHandOver() {
    return inline;
  }

  /**
   * Leaves the rest of the current task to the lane's own thread, which runs it before any queued
   * task. It is for a task that runs inline and finds that it would block.
   */
  public void handOver(Runnable rest) {
    handedOver = rest;
  }

  /**
   * Sleeps briefly so that more tasks can queue up and be handled in one batch. The lane still
   * counts as running, so submitters do not wake its thread. Does nothing when the task is running
   * on a caller's thread. Call only on the lane.
   */
  public void linger(long nanos) {
    if (!isRunningInline() && !closing) {
      LockSupport.parkNanos(this, nanos);
    }
  }

  /**
   * Schedules a task. Call only on the lane.
   *
   * @param delayMs the delay; 0 or less runs the task as soon as possible
   */
  public ScheduledTaskHandle schedule(long delayMs, Runnable task) {
    return scheduleAt(deadlineAfter(delayMs), task);
  }

  /**
   * Like {@link #schedule}, for the next run of a periodic task. The time is rounded down to a
   * whole second, or to a period that divides one, so that such tasks wake an idle lane together.
   */
  public ScheduledTaskHandle scheduleTick(long periodMs, Runnable task) {
    long deadline = deadlineAfter(periodMs);
    if (periodMs > 0 && (periodMs % 1000 == 0 || 1000 % periodMs == 0)) {
      deadline -= Math.floorMod(deadline, TimeUnit.MILLISECONDS.toNanos(Math.min(periodMs, 1000)));
    }
    return scheduleAt(deadline, task);
  }

  private long deadlineAfter(long delayMs) {
    return clock.nanoTime()
        + TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(delayMs, MAX_DELAY_MS)));
  }

  private ScheduledTaskHandle scheduleAt(long deadline, Runnable task) {
    assertOwner();
    ScheduledTaskHandle timer = new ScheduledTaskHandle(deadline, timerSequence++, task);
    timers.add(timer);
    return timer;
  }

  /**
   * Registers a hook that runs after each batch of queued tasks, provided that at least one task or
   * timer ran. Call before {@link #start} or on the lane.
   */
  public void onDrained(Runnable hook) {
    drainedHooks.add(hook);
  }

  /** Returns whether the calling thread is the one currently running this lane's tasks. */
  public boolean isOwner() {
    return Thread.currentThread() == holder.get();
  }

  /** Returns whether no thread is running the lane's tasks and the lane's own thread is parked. */
  boolean isIdle() {
    Thread laneThread = thread;
    return laneThread != null
        && holder.get() == null
        && EnumSet.of(Thread.State.WAITING, Thread.State.TIMED_WAITING)
            .contains(laneThread.getState());
  }

  /**
   * Throws unless the calling thread is the one currently running this lane's tasks, or the lane
   * was never started.
   */
  public void assertOwner() {
    if (thread != null && !isOwner()) {
      throw new IllegalStateException(
          "Lane "
              + name
              + " was accessed from a thread that does not hold it ("
              + Thread.currentThread().getName()
              + ")");
    }
  }

  public Clock clock() {
    return clock;
  }

  @Override
  public String name() {
    return name;
  }

  /** Returns the number of queued tasks. */
  public int depth() {
    return queue.size();
  }

  /**
   * Returns whether more tasks are queued or the lane is closing, so that a long task should yield.
   */
  public boolean hasPendingWork() {
    return closing || !queue.isEmpty();
  }

  /** Returns whether some thread is running the lane's tasks. */
  public boolean isBusy() {
    // A terminated lane still records its thread as the one running its tasks, so check for
    // termination too.
    return holder.get() != null && !isTerminated();
  }

  /**
   * Returns the number of completed tasks and timers, plus the calls to {@link #recordProgress}. It
   * does not change while a task is blocked.
   */
  @Override
  public long progress() {
    return progress.getOpaque();
  }

  @Override
  public boolean isWorking() {
    Thread running = holder.get();
    return running != null && running.getState() == Thread.State.RUNNABLE;
  }

  /**
   * Records that the current task has completed a step, such as deleting one of many files, so that
   * a long task is not mistaken for a blocked one. Does nothing unless called on a lane's thread.
   */
  public static void recordProgress() {
    if (Thread.currentThread() instanceof LaneThread laneThread) {
      laneThread.lane().incrementProgress();
    }
  }

  private void incrementProgress() {
    progress.setOpaque(progress.getPlain() + 1);
  }

  private final class LaneThread extends Thread {
    LaneThread() {
      super(Lane.this::run, name);
    }

    Lane lane() {
      return Lane.this;
    }
  }

  /**
   * Runs the due timers, the queued tasks and then the {@link #onDrained} hooks on the calling
   * thread. Intended for lanes that were not started.
   *
   * @return the number of tasks and timers that ran
   */
  public int runOnce() {
    return drain(runDueTimers(), MAX_BATCH);
  }

  private int drain(int ranBefore, int limit) {
    int ran = ranBefore;
    Runnable task;
    while (ran < limit && (task = next()) != null) {
      task.run();
      incrementProgress();
      ran++;
    }
    if (ran > 0) {
      for (int i = 0; i < drainedHooks.size(); i++) {
        drainedHooks.get(i).run();
      }
    }
    return ran;
  }

  private @Nullable Runnable next() {
    Runnable resumed = handedOver;
    if (resumed != null) {
      if (inline) {
        return null;
      }
      handedOver = null;
      return resumed;
    }
    if (inline) {
      Runnable first = queue.relaxedPeek();
      if (first == null || first instanceof LaneThreadTask) {
        return null;
      }
    }
    return queue.relaxedPoll();
  }

  /** Rejects new work, runs the queued tasks and waits up to ten seconds for the thread to exit. */
  @Override
  public void close() {
    closing = true;
    Watchdog.remove(this); // Its thread may outlive it, on a disk that has failed.
    if (thread == null || isOwner()) {
      return;
    }
    wakeThread();
    try {
      if (!stopped.await(10, TimeUnit.SECONDS)) {
        log.warn(
            "A worker thread did not stop within 10 s; continuing without waiting for it thread={}"
                + " queuedTasks={}",
            name,
            depth());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns whether the lane has stopped or was never started, so that another thread may access
   * its state.
   */
  public boolean isTerminated() {
    return thread == null || stopped.getCount() == 0;
  }

  /** Returns whether an exception has stopped the lane, so that it runs no further task. */
  public boolean hasFailed() {
    return failed;
  }

  /**
   * Runs the main loop of the lane's thread. The thread does not release the lane's lock when it
   * exits, so no other thread can run a task afterwards.
   */
  private void run() {
    try {
      if (vital) {
        Watchdog.add(this);
      }
      while (acquire()) {
        while (runOnce() > 0) {
          // Keep running tasks until the lane's queue is empty.
        }
        if (closing && queue.isEmpty()) {
          return;
        }
        releaseAndPark();
      }
    } catch (Throwable cause) {
      fail(cause);
    } finally {
      Watchdog.remove(this);
      FastThreadLocal.removeAll(); // Frees native memory, such as decompression contexts.
      stopped.countDown();
    }
  }

  /**
   * Blocks the lane's thread until no other thread is running the lane's tasks, and then takes the
   * lane's lock. Returns false if the lane has failed.
   */
  private boolean acquire() {
    Thread laneThread = Thread.currentThread();
    while (!holder.compareAndSet(null, laneThread)) {
      if (failed) {
        return false;
      }
      threadWaitsForHold = true;
      if (holder.get() != null && !failed) {
        LockSupport.park(this);
      }
      threadWaitsForHold = false;
    }
    return true;
  }

  /**
   * Marks the lane as idle and parks its thread until there is work.
   *
   * <p>No task is missed. This method checks the queue again after marking the lane as idle, and
   * any later submitter sees the mark and unparks the thread. The thread is also unparked if a task
   * that ran on another thread has scheduled an earlier timer.
   */
  private void releaseAndPark() {
    ScheduledTaskHandle next = timers.peek();
    wakeUpTimer = next;
    holder.set(null);
    if (!queue.isEmpty() || closing) {
      return;
    }
    if (next == null) {
      LockSupport.park(this);
    } else {
      long nanos = next.deadlineNanos - clock.nanoTime();
      if (nanos > 0) {
        LockSupport.parkNanos(this, nanos);
      }
    }
  }

  private void fail(Throwable cause) {
    closing = true;
    failed = true;
    wakeThread();
    try {
      log.error("A worker thread stopped after an unexpected error thread={}", name, cause);
    } finally {
      // This is in a finally block so that the failure handler runs even if the log call above
      // throws OutOfMemoryError.
      onFailure.accept(this, cause);
    }
  }

  private int runDueTimers() {
    int ran = 0;
    ScheduledTaskHandle next;
    while ((next = timers.peek()) != null) {
      if (!next.isCancelled() && next.deadlineNanos - clock.nanoTime() > 0) {
        return ran;
      }
      timers.poll();
      if (!next.isCancelled()) {
        next.task.run();
        incrementProgress();
        ran++;
      }
    }
    return ran;
  }
}
