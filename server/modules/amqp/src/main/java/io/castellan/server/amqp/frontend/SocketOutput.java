package io.castellan.server.amqp.frontend;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.lane.Failures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.ReferenceCountUtil;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers a connection's frames, and writes them once the event loop has nothing else to do.
 *
 * <p>The socket gets a chunk at a time, and the rest waits in the backlog. A frame that has been
 * begun cannot be taken back, so if the node needs that memory, the backlog moves to a {@link
 * OutputSpool}. The order on the wire is socket, spool, backlog, buffer.
 */
public final class SocketOutput {
  public static final int CHUNK_BYTES = 64 * 1024;

  private static final Logger log = LoggerFactory.getLogger(SocketOutput.class);
  private static final int PIECE_OVERHEAD = 128;

  /** How long a backlog may keep memory for which others wait. */
  private static final long SPOOL_MS = 100;

  private static final long SPOOL_RETRY_MS = 5000;

  /** Lets one large message at a time be read for this socket, once nothing else waits for it. */
  public final MemoryPool turn = new MemoryPool(0);

  private final ChannelHandlerContext wire;
  private final Channel socket;
  private final AmqpBroker broker;
  private final MessageMemory memory;
  private final Runnable onProgress;

  /** Wrapped arrays, which need no release. */
  private final Deque<ByteBuf> backlog = new ArrayDeque<>(0);

  private @Nullable ByteBuf buffer;
  private @Nullable OutputSpool spool;

  /** Null while the backlog and the spool are empty. */
  private @Nullable CompletableFuture<Void> drained;

  private @Nullable Future<?> spoolTimer;

  /**
   * Whether a spool operation is running. Nothing leaves the backlog meanwhile, because its head
   * may be on its way into the spool, or earlier bytes on their way out.
   */
  private boolean waitsForDisk;

  private boolean flushScheduled;
  private boolean closing;
  private boolean delivering;
  private long socketBytes;
  private long backlogBytes;
  private long sentBytes;

  /** The bytes other than deliveries that were written since the socket last kept up. */
  private long replyBytes;

  SocketOutput(ChannelHandlerContext wire, AmqpBroker broker, Runnable onProgress) {
    this.wire = wire;
    this.socket = wire.channel();
    this.broker = broker;
    this.memory = broker.memory();
    this.onProgress = onProgress;
    socket.closeFuture().addListener(closed -> scheduleFlush());
  }

  /** Writes a frame through the socket's encoders. A client that leaves many unread is not read. */
  public void reply(Object frame) {
    if (socket.isOpen()) {
      socket.write(frame, socket.voidPromise());
    } else {
      ReferenceCountUtil.release(frame);
    }
  }

  /** Like {@link #reply}, for a frame whose source waits for {@link #drained} instead. */
  public void deliver(Object frame) {
    delivering = true;
    reply(frame);
    delivering = false;
  }

  /** Takes over what an encoder has written. Large wrapped arrays are not copied. */
  void append(ByteBuf bytes) {
    int size = bytes.readableBytes();
    countReply(delivering ? 0 : size);
    if (size < CHUNK_BYTES) {
      buffer(size).writeBytes(bytes);
    } else if (bytes.isDirect() || bytes.alloc().isDirectBufferPooled()) {
      appendWrapped(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(bytes)));
    } else {
      appendWrapped(bytes.retain());
    }
    bytes.release();
  }

  /** Adds wrapped arrays, past the encoders. */
  public void appendWrapped(ByteBuf arrays) {
    seal();
    enqueue(arrays);
    scheduleFlush();
  }

  public void countReply(int bytes) {
    replyBytes += bytes;
  }

  /** Returns where to write a frame of about this size, past the encoders. */
  public ByteBuf buffer(int bytes) {
    int wanted = bytes + bytes / 256 + 1024;
    if (buffer != null && bytes > 0 && buffer.writableBytes() < bytes + bytes / 256) {
      // A second message suggests that more follow.
      seal();
      wanted = Math.max(wanted, CHUNK_BYTES);
    }
    if (buffer == null) {
      try {
        buffer = socket.alloc().ioBuffer(wanted);
      } catch (OutOfMemoryError noDirectMemory) {
        buffer = Unpooled.buffer(wanted); // It waits in the backlog.
      }
    }
    scheduleFlush();
    return buffer;
  }

  private void scheduleFlush() {
    if (!flushScheduled) {
      flushScheduled = true;
      socket.eventLoop().execute(this::flush);
    }
  }

  private void seal() {
    ByteBuf full = buffer;
    buffer = null;
    if (full != null && full.isDirect() && isWritable() && socketBytes < CHUNK_BYTES) {
      send(full);
      if (socketBytes >= CHUNK_BYTES) {
        wire.flush();
      }
    } else if (full != null) {
      enqueue(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(full)));
      full.release();
    }
  }

  private void enqueue(ByteBuf piece) {
    if (drained == null) {
      drained = new CompletableFuture<>();
      turn.add(1);
    }
    backlog.add(piece);
    countBacklog(piece.capacity() + PIECE_OVERHEAD);
    scheduleSpool(SPOOL_MS);
  }

  private void dequeue() {
    countBacklog(-backlog.remove().capacity() - PIECE_OVERHEAD);
  }

  private void countBacklog(int bytes) {
    backlogBytes += bytes;
    memory.deliveries.add(bytes);
  }

  private void send(ByteBuf chunk) {
    int bytes = chunk.readableBytes();
    int capacity = chunk.capacity();
    socketBytes += capacity;
    memory.sockets.add(capacity);
    wire.write(chunk)
        .addListener(written -> {
          socketBytes -= capacity;
          sentBytes += bytes;
          memory.sockets.add(-capacity);
          if (written.isSuccess()) {
            onSent();
          } else {
            socket.close(); // What follows would be taken for the missing bytes.
          }
        });
  }

  private void onSent() {
    if (!isWritable()) {
      scheduleFlush();
    } else if (socketBytes == 0) {
      replyBytes = 0;
      onProgress.run();
    }
  }

  void flush() {
    flushScheduled = false;
    seal();
    if (drained != null && !waitsForDisk) {
      try {
        advance(drained);
      } catch (OutOfMemoryError noDirectMemory) {
        socket.eventLoop().schedule(this::scheduleFlush, SPOOL_MS, TimeUnit.MILLISECONDS);
      }
    }
    if (closing && isWritable()) {
      closing = false;
      wire.write(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }
    wire.flush();
  }

  /** Gives the socket its next chunk, or drops everything if it has closed. */
  private void advance(CompletableFuture<Void> whenDrained) {
    boolean open = socket.isOpen();
    if (spool != null && (spool.isDrained() || !open)) {
      spool.close();
      spool = null;
    }
    while (!open && !backlog.isEmpty()) {
      dequeue();
    }
    if (socketBytes < CHUNK_BYTES && spool != null) {
      awaitDisk(spool.readChunk(), this::send, socket.pipeline()::fireExceptionCaught);
    } else if (socketBytes < CHUNK_BYTES && !backlog.isEmpty()) {
      send(takeChunk());
    }
    if (spool == null && backlog.isEmpty()) {
      drained = null;
      Optional.ofNullable(spoolTimer).ifPresent(timer -> timer.cancel(false));
      spoolTimer = null;
      turn.add(-1);
      onSent();
      whenDrained.complete(null);
    }
  }

  private ByteBuf takeChunk() {
    ByteBuf chunk = socket.alloc().ioBuffer(CHUNK_BYTES);
    while (chunk.isWritable() && !backlog.isEmpty()) {
      ByteBuf piece = backlog.element();
      chunk.writeBytes(piece, Math.min(piece.readableBytes(), chunk.writableBytes()));
      if (!piece.isReadable()) {
        dequeue();
      }
    }
    return chunk;
  }

  private void scheduleSpool(long delayMs) {
    if (spoolTimer == null && !backlog.isEmpty()) {
      spoolTimer = socket.eventLoop().schedule(this::moveToDisk, delayMs, TimeUnit.MILLISECONDS);
    }
  }

  private void moveToDisk() {
    spoolTimer = null;
    // A spool must not raise the disk alarm, with which one consumer would block all publishers.
    boolean moves =
        !waitsForDisk
            && socketBytes > 0
            && memory.deliveries.isContended()
            && broker.alarms().diskFree() - backlogBytes > broker.alarms().diskLimit();
    List<Path> directories = moves ? broker.cluster().directories() : List.of();
    if (directories.isEmpty()) {
      scheduleSpool(SPOOL_MS);
      return;
    }
    spool = spool == null ? new OutputSpool(directories.get(0)) : spool;
    List<ByteBuf> pieces = List.copyOf(backlog);
    awaitDisk(
        spool.append(pieces),
        _ -> pieces.forEach(piece -> dequeue()),
        failure -> {
          log.warn(
              "Cannot move the output for a slow client to disk; will try again client={} reason={}",
              socket.remoteAddress(),
              failure.toString());
          scheduleSpool(SPOOL_RETRY_MS);
        });
  }

  private <T> void awaitDisk(
      CompletableFuture<T> operation, Consumer<T> onResult, Consumer<Throwable> onFailure) {
    waitsForDisk = true;
    operation.whenCompleteAsync(
        (result, failure) -> {
          waitsForDisk = false;
          scheduleFlush();
          if (failure == null) {
            onResult.accept(result);
          } else {
            onFailure.accept(Failures.cause(failure));
          }
        },
        socket.eventLoop());
  }

  /** Closes the socket after what has been written. */
  public void close() {
    closing = true;
    flush();
  }

  public boolean isOpen() {
    return socket.isOpen();
  }

  public boolean isWritable() {
    return drained == null;
  }

  /** Completes, on the loop, once nothing waits for the socket or it has closed. */
  public CompletableFuture<Void> drained() {
    return drained == null ? completedFuture(null) : drained;
  }

  /** Returns whether this has memory that the node lacks for other clients. */
  boolean holdsUpOthers() {
    return (backlogBytes > 0 && memory.deliveries.isContended())
        || (socketBytes > 0 && memory.sockets.isOverdrawn());
  }

  /** Returns the memory and the disk space that unread output takes. */
  public long queuedBytes() {
    return socketBytes + backlogBytes + (spool == null ? 0 : spool.size());
  }

  public long sentBytes() {
    return sentBytes;
  }

  long replyBytes() {
    return replyBytes;
  }
}
