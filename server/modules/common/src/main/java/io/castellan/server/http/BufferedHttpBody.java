package io.castellan.server.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects a small request body in memory. The bodies of all requests share a memory budget, and
 * each holds its share until its response has been written or its connection has closed.
 * Thread-safe.
 */
public final class BufferedHttpBody implements HttpBodyConsumer {
  /**
   * The number of bytes of each request body that do not count against the shared memory budget. A
   * small request, such as a login, thus succeeds even if stalled uploads have used up the budget.
   * The listener's connection limit bounds this extra memory.
   */
  static final int UNBUDGETED_BYTES = 16 * 1024;

  private final HttpCall request;
  private final int maxBytes;
  private final Semaphore budget;
  private final Consumer<BufferedHttpBody> onComplete;

  /** The body received so far, or null once the request has ended. */
  private @Nullable ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  private BufferedHttpBody(
      HttpCall request, int maxBytes, Semaphore budget, Consumer<BufferedHttpBody> onComplete) {
    this.request = request;
    this.maxBytes = maxBytes;
    this.budget = budget;
    this.onComplete = onComplete;
  }

  /**
   * Receives a request's body, or responds with 413 or 503 if it does not fit. Must be called from
   * {@link HttpRequestHandler#handle}.
   *
   * @param budget has one permit for each byte that may be buffered
   * @param onComplete receives the body, on the event loop
   */
  public static void receive(
      HttpCall request, int maxBytes, Semaphore budget, Consumer<BufferedHttpBody> onComplete) {
    BufferedHttpBody body = new BufferedHttpBody(request, maxBytes, budget, onComplete);
    request.onEnd(body::discard);
    request.receive(body);
  }

  /** Returns the buffered HTTP request body, or null if the client has disconnected. */
  public synchronized byte @Nullable [] bytes() {
    return bytes == null ? null : bytes.toByteArray();
  }

  private synchronized void discard() {
    if (bytes != null) {
      budget.release(permitsFor(bytes.size()));
      bytes = null;
    }
  }

  private static int permitsFor(int bodyBytes) {
    return Math.max(0, bodyBytes - UNBUDGETED_BYTES);
  }

  @Override
  public synchronized void onChunk(ByteBuf chunk, Runnable next) {
    try {
      if (bytes == null) {
        return;
      }
      int size = bytes.size();
      if (chunk.readableBytes() > maxBytes - size) {
        request.respond(
            413, "text/plain", "The request body is larger than " + maxBytes + " bytes.\n");
      } else if (!budget.tryAcquire(permitsFor(size + chunk.readableBytes()) - permitsFor(size))) {
        request.respond(503, "text/plain", "Too many large requests are in progress. Try again.\n");
      } else {
        bytes.writeBytes(ByteBufUtil.getBytes(chunk));
        next.run();
      }
    } finally {
      chunk.release();
    }
  }

  @Override
  public void onEnd() {
    onComplete.accept(this);
  }

  @Override
  public void onAborted() {}
}
