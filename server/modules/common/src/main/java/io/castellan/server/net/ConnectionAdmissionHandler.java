package io.castellan.server.net;

import io.castellan.server.net.FileDescriptorBudget.Priority;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a listener admits each new connection. It closes connections that exceed the
 * {@link FileDescriptorBudget}. It pauses accepting when the {@link ConnectionAcceptThrottle}
 * requires it or when accept() fails. Pausing clears the listening channel's auto-read flag, which
 * Netty checks after every accepted connection. Owned by that channel's event loop.
 */
final class ConnectionAdmissionHandler extends ChannelInboundHandlerAdapter {
  static final long RETRY_MS = 200;
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final Logger log = LoggerFactory.getLogger(ConnectionAdmissionHandler.class);

  private final ConnectionAcceptThrottle throttle;
  private final Supplier<FileDescriptorBudget> descriptors;
  private final AtomicInteger open = new AtomicInteger();
  private long rejected;
  private boolean warned;
  private long warnedNanos;

  ConnectionAdmissionHandler(
      ConnectionAcceptThrottle throttle, Supplier<FileDescriptorBudget> descriptors) {
    this.throttle = throttle;
    this.descriptors = descriptors;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object accepted) {
    Channel connection = (Channel) accepted;
    FileDescriptorBudget budget = descriptors.get();
    if (!budget.tryAcquire(priority())) {
      reject(ctx, connection, budget);
      return;
    }
    open.incrementAndGet();
    connection
        .closeFuture()
        .addListener(closed -> {
          open.decrementAndGet();
          budget.release();
        });
    // Pause accepting connections before calling the throttle, not after. Once the throttle has
    // been called, another thread may resume accepting, and pausing afterwards would cancel that
    // resume.
    ctx.channel().config().setAutoRead(false);
    long waitMs = throttle.onAccepted(connection);
    if (waitMs <= 0) {
      ctx.channel().config().setAutoRead(true);
    } else if (waitMs != ConnectionAcceptThrottle.UNTIL_OPENED) {
      acceptAgainAfter(ctx, waitMs);
    }
    ctx.fireChannelRead(accepted);
  }

  private Priority priority() {
    Priority listenerPriority = throttle.priority();
    return listenerPriority != Priority.QUORUM
            && open.get() < FileDescriptorBudget.QUIET_CONNECTIONS
        ? Priority.QUIET_LISTENER
        : listenerPriority;
  }

  private void reject(ChannelHandlerContext ctx, Channel connection, FileDescriptorBudget budget) {
    rejected++;
    if (mayWarn(ctx)) {
      log.warn(
          "Rejecting new connections, because the remaining file descriptors are reserved for data"
              + " files and connections between servers. Look for a client that leaks connections,"
              + " or raise the open file limit (ulimit -n, LimitNOFILE) listener={} peer={}"
              + " listenerConnections={} allConnections={} openFileLimit={} rejected={}",
          ctx.channel().localAddress(),
          connection.remoteAddress(),
          open.get(),
          budget.connections(),
          budget.processLimit(),
          rejected);
    }
    // Close the socket forcibly, because a normal close needs an event loop and the connection has
    // none yet.
    connection.unsafe().closeForcibly();
  }

  /**
   * Pauses accepting after accept() has failed. The pending connection stays in the listen backlog,
   * so retrying immediately would spin.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (ctx.channel().config().isAutoRead()) {
      ctx.channel().config().setAutoRead(false);
      acceptAgainAfter(ctx, RETRY_MS);
    }
    if (mayWarn(ctx)) {
      log.warn(
          "Cannot accept connections, retrying. If file descriptors have run out, raise the open"
              + " file limit (ulimit -n, LimitNOFILE) listener={} cause={}",
          ctx.channel().localAddress(),
          cause.toString());
    }
  }

  private static void acceptAgainAfter(ChannelHandlerContext ctx, long ms) {
    ctx.executor()
        .schedule(() -> ctx.channel().config().setAutoRead(true), ms, TimeUnit.MILLISECONDS);
  }

  private boolean mayWarn(ChannelHandlerContext ctx) {
    long nowNanos = ctx.executor().ticker().nanoTime();
    if (warned && nowNanos - warnedNanos < WARNING_INTERVAL_NANOS) {
      return false;
    }
    warned = true;
    warnedNanos = nowNanos;
    return true;
  }
}
