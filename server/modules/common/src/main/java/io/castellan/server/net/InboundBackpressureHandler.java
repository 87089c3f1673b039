package io.castellan.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Controls when a client connection's input reaches its decoder, for every protocol. It sits
 * between TLS and the decoder and owns the channel's auto-read flag. Owned by the event loop.
 *
 * <p><b>Backpressure.</b> Turning auto-read off is not enough. One read can return thousands of
 * small requests, and after a FIN, Netty's epoll transport ignores the flag and reads the whole
 * socket buffer. This handler therefore passes input to the decoder a few requests at a time (see
 * {@link RequestBoundaryFinder}). While paused, it buffers the rest. It reads from the socket only
 * when that buffer is empty.
 *
 * <p><b>Fairness.</b> A connection yields the event loop after {@link #MAX_TURN_CHUNKS} chunks of
 * input or {@link #MAX_TURN_NANOS}. It continues after the event loop has polled its other sockets.
 * It fires {@code channelReadComplete} each time it yields, so that later handlers process what
 * they have batched. {@link LargeRequestThrottler} inserts pauses between slow requests.
 *
 * <p><b>Partly received requests.</b> See {@link PartialRequestSocketTuner}.
 *
 * <p><b>Half-close.</b> The end of input does not close the connection; see {@link
 * ConnectionHalfCloseEvent}.
 */
public final class InboundBackpressureHandler extends ChannelDuplexHandler {
  static final int MAX_TURN_CHUNKS = 256;
  private static final long MAX_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * The amount of undecoded input that a connection may hold without it counting against the {@link
   * ConnectionBufferBudget}. An ordinary socket read can be this large.
   */
  private static final int ORDINARY_HELD_BYTES = 128 * 1024;

  /**
   * If a flush is at least this large, the socket's send buffer may still hold unsent data. The
   * server then does not close the connection at once, but waits briefly for the peer to close it.
   */
  private static final int LARGE_FLUSH_BYTES = 16 * 1024;

  /**
   * How many bytes are still read from a paused NIO connection, so that a client disconnect is
   * noticed. Unlike epoll, the JDK's selector reports a FIN only after all earlier input has been
   * read.
   */
  private static final int NIO_READ_AHEAD_BYTES = ORDINARY_HELD_BYTES;

  private static final long LINGER_MS = 2_000;

  private final Channel channel;
  private final RequestBoundaryFinder boundaryFinder;
  private final int readAheadBytes;
  private final ConnectionBufferBudget.Account account;
  private final ArrayDeque<ByteBuf> held = new ArrayDeque<>(2);
  private LongSupplier queuedResponseBytes = () -> 0;
  private BooleanSupplier responsesPending = () -> false;
  private @Nullable Runnable afterResponses;
  private @Nullable ChannelHandlerContext context;
  private @Nullable StalledConnectionTimer stallTimer;
  private @Nullable TlsHalfCloseHandler tlsHalfCloseHandler;
  private @Nullable PartialRequestSocketTuner socketTuner;
  private long heldBytes;
  private boolean countsIncompleteRequest;
  private boolean paused;
  private boolean holding;

  private int turnChunks;
  private boolean turnTimed;
  private long turnStartNanos;
  private boolean dispatching;
  private boolean turnOver;
  private boolean turnScheduled;
  private long turnDelayNanos;

  private boolean inputClosed;
  private boolean drained;
  private boolean closing;
  private boolean lingering;
  private boolean hadLargeFlush;

  /** Creates the handler for one connection; {@link #install} adds it to the pipeline. */
  public InboundBackpressureHandler(Channel channel, RequestBoundaryFinder boundaryFinder) {
    this(channel, boundaryFinder, ConnectionBufferBudget.PROCESS);
  }

  InboundBackpressureHandler(
      Channel channel, RequestBoundaryFinder boundaryFinder, ConnectionBufferBudget budget) {
    this.channel = channel;
    this.boundaryFinder = boundaryFinder;
    this.readAheadBytes = channel instanceof NioSocketChannel ? NIO_READ_AHEAD_BYTES : 0;
    this.account = budget.open(channel, this::backlogBytes);
  }

  /**
   * Adds this handler to the end of the Netty pipeline and enables TCP half-close on the channel.
   * The caller must add the request decoder next. The pipeline's last handler must close the
   * connection after the last response once it has received {@link
   * ConnectionHalfCloseEvent#DRAINED}.
   *
   * @param mayUseTls whether the pipeline has a TLS handler, or may get one later
   */
  public void install(boolean mayUseTls) {
    if (channel instanceof SocketChannel socket) {
      socket.config().setAllowHalfClosure(true);
    }
    if (mayUseTls) {
      tlsHalfCloseHandler = new TlsHalfCloseHandler(this);
      channel.pipeline().addFirst(tlsHalfCloseHandler);
    }
    channel.pipeline().addLast(this);
  }

  /** Undoes {@link #install} and discards held input, for a connection that changes protocol. */
  public void uninstall() {
    if (channel instanceof SocketChannel socket) {
      socket.config().setAllowHalfClosure(false);
    }
    if (channel.pipeline().get(TlsHalfCloseHandler.class) != null) {
      channel.pipeline().remove(TlsHalfCloseHandler.class);
    }
    channel.pipeline().remove(this);
    releaseHeld();
    account.update();
    paused = false;
    updateReadState();
  }

  /**
   * Makes partly received requests count against the {@link ConnectionBufferBudget}. Used for
   * decoders that have no memory limit of their own.
   */
  public void countIncompleteRequest() {
    countsIncompleteRequest = true;
  }

  Channel channel() {
    return channel;
  }

  /**
   * Pauses or resumes reading from the socket and passing input to the decoder. On resume, the
   * input buffered in the meantime is passed on later, not during this call.
   */
  public void setPaused(boolean pause) {
    if (paused != pause) {
      paused = pause;
      updateReadState();
    }
  }

  /**
   * Like {@link #setPaused}, but the socket is read until there is input to hold. That saves two
   * system calls if the peer sends nothing in the meantime.
   */
  void setHolding(boolean hold) {
    holding = hold;
    updateReadState();
  }

  /** Returns whether input is waiting to be passed to the decoder. */
  boolean hasHeldInput() {
    return !held.isEmpty();
  }

  /** Discards all further input, and closes the connection once what was written is sent. */
  public void closeAfterWrites() {
    if (closing) {
      return;
    }
    closing = true;
    releaseHeld();
    updateReadState();
    Future<?> sent =
        channel
            .writeAndFlush(Unpooled.EMPTY_BUFFER)
            .addListener(done -> {
              if (done.isSuccess()
                  && hadLargeFlush
                  && !inputClosed
                  && channel instanceof SocketChannel socket) {
                linger(socket);
              } else {
                channel.close();
              }
            });
    if (!sent.isDone()) {
      closeIfStalled();
    }
  }

  /**
   * Shuts down the socket's output and waits briefly for the peer to close the connection. Closing
   * at once would risk losing unsent data, because the kernel resets a closed socket if more input,
   * such as a TLS close_notify, arrives.
   */
  private void linger(SocketChannel socket) {
    lingering = true;
    updateReadState();
    SslHandler tls = socket.pipeline().get(SslHandler.class);
    if (tls == null) {
      socket.shutdownOutput();
    } else {
      tls.closeOutbound().addListener(done -> socket.shutdownOutput());
    }
    Future<?> timeout =
        socket.eventLoop().schedule(() -> abort(socket), LINGER_MS, TimeUnit.MILLISECONDS);
    socket.closeFuture().addListener(closed -> timeout.cancel(false));
  }

  /** Starts a timer that closes the connection if it stalls while sending its last responses. */
  void closeIfStalled() {
    if (stallTimer == null && channel.isOpen()) {
      stallTimer = StalledConnectionTimer.start(channel);
    }
  }

  /**
   * Makes the connection's queued responses count toward the memory limit of the {@link
   * ConnectionBufferBudget}. These are the responses that have not reached the channel's outbound
   * buffer yet.
   */
  void countQueuedResponses(LongSupplier bytes) {
    queuedResponseBytes = bytes;
  }

  /**
   * Updates this connection's share of the server-wide buffer memory limit. Called when the size of
   * the queued responses has changed.
   */
  void onBacklogChanged() {
    checkResponses();
    account.update();
  }

  /** Adds a condition under which requests that have been decoded still await their responses. */
  public void expectResponsesWhile(BooleanSupplier condition) {
    BooleanSupplier earlier = responsesPending;
    responsesPending = () -> earlier.getAsBoolean() || condition.getAsBoolean();
  }

  /** Runs a task, in place of any earlier one, once all responses so far are in the socket. */
  void runAfterResponses(Runnable task) {
    afterResponses = task;
    checkResponses();
  }

  /** Called when the last pending request may have completed. */
  private void checkResponses() {
    if (afterResponses == null) {
      return;
    }
    // New tasks, because the caller may be in the middle of a request or of a flush.
    Executor loop = channel.eventLoop();
    loop.execute(() -> {
      Runnable task = afterResponses;
      if (task != null && (closing || (held.isEmpty() && !responsesPending.getAsBoolean()))) {
        afterResponses = null;
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> loop.execute(task));
      }
    });
  }

  /** Closes the channel immediately, without waiting to send a TLS close_notify. */
  static void abort(Channel channel) {
    channel.unsafe().close(channel.voidPromise());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf input = (ByteBuf) message;
    if (closing || !input.isReadable()) {
      input.release();
    } else if (!held.isEmpty() || !dispatch(ctx, input)) {
      held.addLast(input);
      heldBytes += input.capacity();
      if (closing) {
        releaseHeld();
      }
      account.update();
    } else if (countsIncompleteRequest) {
      account.update();
      turnOver |= account.shouldYield();
    }
    updateReadState();
  }

  /**
   * Passes input to the decoder until the connection is paused or must yield the event loop to
   * other connections. Returns whether all of the input was passed on; if not, the caller still
   * owns the buffer.
   */
  private boolean dispatch(ChannelHandlerContext ctx, ByteBuf input) {
    while (!paused && !holding && !turnOver && !closing) {
      LargeRequestThrottler pacer =
          boundaryFinder.completesLargeRequest(input)
              ? LargeRequestThrottler.of(ctx.executor())
              : null;
      turnDelayNanos = pacer == null ? 0 : pacer.waitNanos();
      if (turnDelayNanos > 0) {
        return false;
      }
      long largeStartNanos = pacer == null ? 0 : ctx.executor().ticker().nanoTime();
      int bytes = boundaryFinder.nextChunkBytes(input);
      boolean last = bytes == input.readableBytes();
      // Do not measure the processing time if the input holds only one request. Skipping the clock
      // reads makes this common case cheaper.
      boolean timed = turnChunks > 0 || !last;
      if (timed && !turnTimed) {
        turnTimed = true;
        turnStartNanos = ctx.executor().ticker().nanoTime();
      }
      dispatching = true;
      ctx.fireChannelRead(last ? input : input.readRetainedSlice(bytes));
      dispatching = false;
      if (pacer != null) {
        pacer.onHandled(largeStartNanos);
      }
      turnOver =
          ++turnChunks >= MAX_TURN_CHUNKS
              || (timed && ctx.executor().ticker().nanoTime() - turnStartNanos >= MAX_TURN_NANOS);
      if (last) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    turnChunks = 0;
    turnTimed = false;
    turnOver = false;
    ctx.fireChannelReadComplete();
    tuneSocket(ctx);
    checkResponses();
  }

  private void tuneSocket(ChannelHandlerContext ctx) {
    long missingBytes = held.isEmpty() && !paused && !closing ? boundaryFinder.missingBytes() : 0;
    if (missingBytes > 0 && tlsHalfCloseHandler != null) {
      // Some of the missing plaintext has left the socket already, in an incomplete TLS record.
      // At least one byte of that record is still to come.
      missingBytes = Math.max(1, missingBytes - tlsHalfCloseHandler.incompleteRecordBytes());
    }
    if (missingBytes > 0 && socketTuner == null && channel instanceof EpollSocketChannel socket) {
      socketTuner = new PartialRequestSocketTuner(socket);
    }
    if (socketTuner != null && (missingBytes > 0 || socketTuner.isWaiting())) {
      socketTuner.onRead(missingBytes, ctx.executor().ticker().nanoTime());
    }
  }

  /**
   * Updates the channel's auto-read flag, and schedules a task to pass any buffered input to the
   * decoder.
   */
  private void updateReadState() {
    if (dispatching) {
      // Do not resume reading while input is being passed to the decoder. Netty's local transport
      // would deliver new input immediately, ahead of the rest of the current buffer.
      return;
    }
    boolean wantsInput = (!paused && held.isEmpty()) || heldBytes < readAheadBytes;
    boolean read = lingering || (wantsInput && !closing);
    if (channel.config().isAutoRead() != read) {
      channel.config().setAutoRead(read);
    }
    boolean hasWork = held.isEmpty() ? inputClosed && !drained : !paused && !holding;
    ChannelHandlerContext ctx = context;
    if (hasWork && !closing && !turnScheduled && ctx != null) {
      turnScheduled = true;
      // Unlike execute(), schedule() lets the event loop poll its sockets before the task runs.
      Future<?> _ =
          ctx.executor().schedule(() -> runTurn(ctx), turnDelayNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void runTurn(ChannelHandlerContext ctx) {
    ByteBuf input;
    while (channel.isActive() && (input = held.pollFirst()) != null) {
      int capacity = input.capacity();
      if (!dispatch(ctx, input)) {
        held.addFirst(input);
        break;
      }
      heldBytes -= capacity;
    }
    if (closing || !channel.isActive()) {
      closing = true;
      releaseHeld();
    }
    channelReadComplete(ctx);
    if (inputClosed && !drained && !closing && held.isEmpty()) {
      drained = true;
      ctx.fireUserEventTriggered(ConnectionHalfCloseEvent.DRAINED);
    }
    turnScheduled = false;
    updateReadState();
    account.update();
  }

  /**
   * Ignores read requests while auto-read is off. Netty's decoders request a read whenever a
   * message is incomplete, which would defeat the backpressure.
   */
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (channel.config().isAutoRead()) {
      ctx.read();
    }
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    hadLargeFlush = hadLargeFlush || unsentBytes() >= LARGE_FLUSH_BYTES;
    ctx.flush();
    if (stallTimer != null) {
      stallTimer.onFlush();
    }
    checkResponses();
    account.update();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (channel.isWritable()) {
      account.update();
    }
    ctx.fireChannelWritabilityChanged();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    boolean endsInput =
        event == ConnectionHalfCloseEvent.CLOSED
            || event instanceof ChannelInputShutdownEvent
            || (event instanceof SslCloseCompletionEvent closeNotify && closeNotify.isSuccess());
    if (!endsInput) {
      ctx.fireUserEventTriggered(event);
    } else if (lingering) {
      channel.close();
    } else if (!inputClosed && channel.isActive()) {
      inputClosed = true;
      closeIfStalled();
      ctx.fireUserEventTriggered(ConnectionHalfCloseEvent.CLOSED);
      updateReadState();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    closing = true;
    releaseHeld();
    account.update();
    ctx.fireChannelInactive();
  }

  private void releaseHeld() {
    held.forEach(ByteBuf::release);
    held.clear();
    heldBytes = 0;
  }

  private long unsentBytes() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    return unsent == null ? 0 : unsent.totalPendingWriteBytes();
  }

  private long backlogBytes() {
    // Count an incomplete request twice, because the decoder's buffer grows by doubling and may be
    // up to twice its size.
    long decoderBytes = countsIncompleteRequest ? 2 * boundaryFinder.incompleteBytes() : 0;
    return unsentBytes()
        + queuedResponseBytes.getAsLong()
        + decoderBytes
        + Math.max(0, heldBytes - ORDINARY_HELD_BYTES);
  }
}
