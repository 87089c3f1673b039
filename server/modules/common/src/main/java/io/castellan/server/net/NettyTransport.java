package io.castellan.server.net;

import io.castellan.server.lifecycle.EmbeddedModeFlag;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.StreamSupport;

/**
 * The event loops for TCP and their matching channel classes: epoll if its native library loads,
 * otherwise NIO. {@code -Dcastellan.transport=nio} forces NIO.
 *
 * @param name {@code epoll} or {@code nio}
 * @param eventLoops the event loops, shared by listeners and their connections
 * @param serverChannel the channel class for listeners
 * @param clientChannel the channel class for outgoing connections
 * @param security installs the first handlers of every accepted connection; code that opens
 *     connections calls it too
 */
public record NettyTransport(
    String name,
    EventLoopGroup eventLoops,
    Class<? extends ServerChannel> serverChannel,
    Class<? extends Channel> clientChannel,
    ChannelSecurityInitializer security)
    implements AutoCloseable {

  /**
   * Creates event loops on the best available transport.
   *
   * @param threadName the thread name prefix
   * @param threads the number of event loops
   */
  public static NettyTransport open(String threadName, int threads) {
    boolean epoll = mayUseEpoll() && Epoll.isAvailable();
    IoHandlerFactory io = epoll ? HalfCloseEpollHandler.newFactory() : NioIoHandler.newFactory();
    EventLoopGroup loops =
        new TimeSlicedEventLoopGroup(
            threads, new DefaultThreadFactory(threadName), io, new CopyOnWriteArrayList<>());
    return epoll
        ? new NettyTransport(
            "epoll",
            loops,
            EpollServerSocketChannel.class,
            EpollSocketChannel.class,
            ChannelSecurityInitializer.NONE)
        : new NettyTransport(
            "nio",
            loops,
            NioServerSocketChannel.class,
            NioSocketChannel.class,
            ChannelSecurityInitializer.NONE);
  }

  /**
   * Returns whether the epoll transport may be used. It may not if {@code castellan.transport} is
   * set to {@code nio}, or in embedded mode ({@link EmbeddedModeFlag}). An embedded server must not
   * set the system property that tells Netty where to extract its native library.
   */
  public static boolean mayUseEpoll() {
    return !EmbeddedModeFlag.isEnabled()
        && !"nio".equals(System.getProperty("castellan.transport"));
  }

  /**
   * Returns a copy of this transport that shares its event loops but installs the given security
   * handlers, such as TLS, on connections.
   */
  public NettyTransport withSecurity(ChannelSecurityInitializer newSecurity) {
    return new NettyTransport(name, eventLoops, serverChannel, clientChannel, newSecurity);
  }

  /**
   * Event loops that poll their sockets every few milliseconds, no matter how many tasks are
   * queued.
   */
  private static final class TimeSlicedEventLoopGroup extends MultiThreadIoEventLoopGroup {
    private static final long MAX_TASK_TIME_MS = 5;

    private final List<Long> threadIds;
    private final List<IoEventLoop> loops = new ArrayList<>();
    private final AtomicInteger nextLoop = new AtomicInteger();
    private volatile int activeLoops;

    TimeSlicedEventLoopGroup(
        int threads, ThreadFactory factory, IoHandlerFactory io, List<Long> threadIds) {
      super(
          threads,
          (ThreadFactory)
              task -> {
                Thread thread = factory.newThread(task);
                threadIds.add(thread.threadId());
                return thread;
              },
          io);
      this.threadIds = threadIds;
      forEach(loop -> loops.add((IoEventLoop) loop));
      this.activeLoops = threads;
    }

    @Override
    public IoEventLoop next() {
      return loops.get(Math.floorMod(nextLoop.getAndIncrement(), activeLoops));
    }

    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... args) {
      return new ChannelClosingEventLoop(this, executor, io, MAX_TASK_TIME_MS);
    }
  }

  /** Returns the number of event loops. The thread of each starts with its first task. */
  public int size() {
    return (int) StreamSupport.stream(eventLoops.spliterator(), false).count();
  }

  /** Assigns new connections to only this many event loops, or to all if there are fewer. */
  public void limitEventLoops(int count) {
    if (eventLoops instanceof TimeSlicedEventLoopGroup group) {
      group.activeLoops = Math.min(count, group.loops.size());
    }
  }

  /** Returns the JVM thread ids of the event loops that have started. */
  public List<Long> threadIds() {
    return eventLoops instanceof TimeSlicedEventLoopGroup group
        ? List.copyOf(group.threadIds)
        : List.of();
  }

  /** Shuts down the event loops and waits for at most two seconds. */
  @Override
  public void close() {
    eventLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
