package io.castellan.server.net;

import static java.util.Objects.requireNonNull;

import io.castellan.server.lane.Watchdog;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An event loop that closes all of its channels when it shuts down, and that the {@link Watchdog}
 * watches until then.
 *
 * <p>Netty 4.2.18 closes them before it runs the queued tasks, and only if the shutdown has begun
 * by then. Without a quiet period there is no further iteration. A shutdown that begins during the
 * tasks, or a task that opens a connection, would leave sockets open and their buffers allocated.
 */
final class ChannelClosingEventLoop extends SingleThreadIoEventLoop implements Watchdog.Worker {
  private final IoHandler ioHandler;
  private volatile String name = "";

  /**
   * Creates an event loop.
   *
   * @param maxTaskTimeMs how long it may run tasks before it polls its sockets again
   */
  ChannelClosingEventLoop(
      IoEventLoopGroup parent, Executor executor, IoHandlerFactory io, long maxTaskTimeMs) {
    this(parent, executor, io, maxTaskTimeMs, new AtomicReference<>());
  }

  /** Captures the handler that the superclass creates, because it has no accessor. */
  private ChannelClosingEventLoop(
      IoEventLoopGroup parent,
      Executor executor,
      IoHandlerFactory io,
      long maxTaskTimeMs,
      AtomicReference<IoHandler> created) {
    super(
        parent,
        executor,
        loop -> created.updateAndGet(none -> io.newHandler(loop)),
        Integer.MAX_VALUE,
        RejectedExecutionHandlers.reject(),
        maxTaskTimeMs);
    this.ioHandler = requireNonNull(created.get());
  }

  /** A loop that an error ends stays with the watchdog, because nothing serves its channels. */
  @Override
  protected void run() {
    name = Thread.currentThread().getName();
    Watchdog.add(this);
    super.run();
    Watchdog.remove(this);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
    Watchdog.remove(this);
    return super.shutdownGracefully(quietPeriod, timeout, unit);
  }

  @Override
  protected boolean confirmShutdown() {
    if (!super.confirmShutdown()) {
      return false;
    }
    ioHandler.prepareToDestroy();
    runAllTasks();
    return true;
  }
}
