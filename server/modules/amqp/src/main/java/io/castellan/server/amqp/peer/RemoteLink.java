package io.castellan.server.amqp.peer;

import static java.util.Objects.requireNonNull;

import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.RecordCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A link over a socket. A frame is a length, a type, a call id, and then a service's name and its
 * request, or a response. The link never stops reading: its users bound what they have in flight.
 *
 * <p>Any thread may send. Frames are encoded later, on the socket's event loop, so a message must
 * not change once it is sent. Incoming frames are handled on that loop, in order. A frame is never
 * sent twice; a caller that wants a retry makes it on a new link.
 */
final class RemoteLink extends ChannelInboundHandlerAdapter implements Link {
  private static final Logger log = LoggerFactory.getLogger(RemoteLink.class);

  /** The first frame of a link. In place of a call id, it has the sender's format level. */
  private static final int PING = 0;

  private static final int MESSAGE = 1;
  private static final int REQUEST = 2;
  private static final int RESPONSE = 3;
  private static final int FAILURE = 4;

  private static final int PING_SECONDS = 1;
  private static final int TIMEOUT_SECONDS = 10;
  private static final long RETRY_MS = 20;

  /** Above the largest message, with the rest of its batch. */
  private static final int MAX_FRAME_BYTES = 1 << 30;

  /** Room for the last read of a frame, which may go on with the next. */
  private static final int SLACK_BYTES = 128 * 1024;

  private record Frame(int type, long id, Consumer<ByteBuf> body) {}

  private record Call<R>(RecordCodec<R> codec, CompletableFuture<R> result) {
    void complete(ByteBuf in) {
      try {
        result.complete(codec.read(in));
      } catch (RuntimeException e) {
        result.completeExceptionally(
            new IOException("cannot read the response: " + e.getMessage(), e));
      }
    }
  }

  private final Map<String, PeerLinks.Served<?, ?>> services;
  private final Consumer<RemoteLink> onClosed;
  private final Map<Long, Call<?>> calls = new ConcurrentHashMap<>();
  private final Set<CompletableFuture<Void>> flushes = ConcurrentHashMap.newKeySet();
  private final AtomicLong lastId = new AtomicLong();
  private final AtomicBoolean open = new AtomicBoolean(true);

  /**
   * The frames that wait for the socket, in the order in which they were sent. Writing to the
   * channel directly would let a write on the event loop overtake those that other threads have
   * queued.
   */
  private final ConcurrentLinkedQueue<Frame> outbox = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean flushScheduled = new AtomicBoolean();
  private volatile @Nullable Channel channel;
  private volatile int level = FormatLevel.BASE;

  RemoteLink(Map<String, PeerLinks.Served<?, ?>> services, Consumer<RemoteLink> onClosed) {
    this.services = services;
    this.onClosed = onClosed;
    ping();
  }

  private void ping() {
    write(PING, FormatLevel.CURRENT, out -> {});
  }

  void attach(Channel connected) {
    var decoder = new LengthFieldBasedFrameDecoder(MAX_FRAME_BYTES, 0, 4, 0, 4);
    decoder.setCumulator(RemoteLink::cumulate);
    connected
        .pipeline()
        .addLast(new IdleStateHandler(TIMEOUT_SECONDS, PING_SECONDS, 0), decoder, this);
    // Set before the check below, so that either this method or a concurrent close closes it.
    channel = connected;
    connected.closeFuture().addListener(closed -> close());
    if (isOpen()) {
      scheduleFlush();
    } else {
      connected.close();
    }
  }

  /** Allocates a large frame once. Growing it in steps would take twice its size. */
  private static ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf start, ByteBuf in) {
    int length = start.isReadable(Integer.BYTES) ? start.getInt(start.readerIndex()) : 0;
    if (length <= Math.max(SLACK_BYTES, start.capacity() - start.readerIndex())
        || length > MAX_FRAME_BYTES) {
      return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, start, in);
    }
    try {
      ByteBuf frame = allocator.buffer(length + SLACK_BYTES).writeBytes(start).writeBytes(in);
      start.release();
      return frame;
    } finally {
      in.release();
    }
  }

  @Override
  public CompletableFuture<Void> flushed() {
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    flushes.add(flushed);
    // A frame is encoded only when the socket has taken those before it.
    write(
        PING,
        FormatLevel.CURRENT,
        out -> {
          flushed.complete(null);
          flushes.removeIf(CompletableFuture::isDone);
        });
    return isOpen() ? flushed : CompletableFuture.completedFuture(null);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    scheduleFlush();
  }

  @Override
  public <Q> void send(PeerService<Q, ?> service, Q message) {
    request(MESSAGE, 0, service, message);
  }

  @Override
  public <Q, R> CompletableFuture<R> call(PeerService<Q, R> service, Q request) {
    long id = lastId.incrementAndGet();
    Call<R> call = new Call<>(service.response(), new CompletableFuture<>());
    calls.put(id, call);
    request(REQUEST, id, service, request);
    // The call is registered before this check, and close clears the flag before it fails the
    // calls. However the two interleave, one of them fails this call.
    if (!isOpen()) {
      failCalls();
    }
    return call.result;
  }

  private <Q> void request(int type, long id, PeerService<Q, ?> service, Q request) {
    write(
        type,
        id,
        out -> {
          RecordCodec.writeString(out, service.name());
          service.request().write(out, request);
        });
  }

  private void write(int type, long id, Consumer<ByteBuf> body) {
    if (isOpen()) {
      outbox.add(new Frame(type, id, body));
      scheduleFlush();
    }
  }

  private void scheduleFlush() {
    Channel connected = channel;
    if (connected != null && flushScheduled.compareAndSet(false, true)) {
      try {
        connected.eventLoop().execute(() -> flush(connected));
      } catch (java.util.concurrent.RejectedExecutionException e) {
        close(); // The broker has stopped.
      }
    }
  }

  private void flush(Channel connected) {
    // The flag is cleared first, so a frame that this loop misses schedules another flush.
    flushScheduled.set(false);
    for (Frame frame = outbox.peek();
        frame != null && connected.isWritable();
        frame = outbox.peek()) {
      ByteBuf out = connected.alloc().buffer(4096);
      try {
        frame.body.accept(out.writeInt(0).writeByte(frame.type).writeLong(frame.id));
      } catch (OutOfMemoryError noDirectMemory) {
        // The frame stays at the head of the outbox, so no later one overtakes it.
        out.release();
        connected.eventLoop().schedule(this::scheduleFlush, RETRY_MS, TimeUnit.MILLISECONDS);
        break;
      } catch (RuntimeException e) {
        out.release();
        fail(connected, e);
        return;
      }
      outbox.poll();
      connected.write(out.setInt(0, out.readableBytes() - Integer.BYTES), connected.voidPromise());
    }
    connected.flush();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object frame) {
    ByteBuf in = (ByteBuf) frame;
    try {
      int type = in.readByte();
      long id = in.readLong();
      switch (type) {
        case MESSAGE, REQUEST -> {
          String name = RecordCodec.readString(in);
          PeerLinks.Served<?, ?> served = services.get(name);
          if (served != null) {
            handle(served, type == REQUEST, id, in);
          } else if (type == REQUEST) {
            write(
                FAILURE,
                id,
                out -> RecordCodec.writeString(out, "the node does not serve " + name));
          }
        }
        case PING -> level = (int) id;
        case RESPONSE, FAILURE -> {
          Call<?> call = calls.get(id);
          if (call == null && !isOpen()) {
            return; // Another thread has closed the link during this read, and failed the calls.
          }
          requireNonNull(call, "a response without a request");
          if (type == RESPONSE) {
            call.complete(in);
          } else {
            call.result.completeExceptionally(new IOException(RecordCodec.readString(in)));
          }
          calls.remove(id);
        }
        default -> {}
      }
    } finally {
      in.release();
    }
  }

  private <Q, R> void handle(PeerLinks.Served<Q, R> served, boolean responds, long id, ByteBuf in) {
    PeerService<Q, R> service = served.service();
    Q request;
    try {
      request = service.request().read(in);
    } catch (RuntimeException e) {
      if (!responds) {
        throw e; // Only a closed link tells the sender that a message is missing.
      }
      write(
          FAILURE,
          id,
          out -> RecordCodec.writeString(out, "cannot read the request: " + e.getMessage()));
      return;
    }
    CompletableFuture<R> result = served.handler().handle(this, request);
    if (responds) {
      result.whenComplete((response, failure) -> {
        if (failure == null) {
          write(RESPONSE, id, out -> service.response().write(out, response));
        } else {
          write(
              FAILURE,
              id,
              out -> RecordCodec.writeString(out, String.valueOf(failure.getMessage())));
        }
      });
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent idle && idle.state() == IdleState.WRITER_IDLE) {
      ping();
    } else if (event instanceof IdleStateEvent) {
      fail(context.channel(), new IOException("nothing received for " + TIMEOUT_SECONDS + " s"));
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    fail(context.channel(), cause);
  }

  private void fail(Channel connected, Throwable cause) {
    if (!(cause instanceof IOException)) {
      log.error(
          "Closing the link to another AMQP node address={}", connected.remoteAddress(), cause);
    } else if (isOpen()) {
      log.info(
          "Lost the link to another AMQP node address={} reason={}",
          connected.remoteAddress(),
          cause.toString());
    }
    close();
  }

  @Override
  public boolean isOpen() {
    return open.get();
  }

  @Override
  public int level() {
    return level;
  }

  void close() {
    if (open.getAndSet(false)) {
      Channel connected = channel;
      if (connected != null) {
        connected.close();
      }
      outbox.clear();
      flushes.forEach(flushed -> flushed.complete(null));
      failCalls();
      onClosed.accept(this);
    }
  }

  private void failCalls() {
    calls
        .values()
        .forEach(call ->
            call.result.completeExceptionally(new IOException("the node cannot be reached")));
    calls.clear();
  }
}
