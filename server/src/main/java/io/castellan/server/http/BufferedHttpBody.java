package io.castellan.server.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Collects a small request body in memory. The bodies of all requests share a memory budget, and
 * each holds its share until its response has been written. Owned by the connection's event loop.
 */
public final class BufferedHttpBody implements HttpBodyConsumer {
  private final HttpRequestContext request;
  private final int maxBytes;
  private final Semaphore budget;
  private final Consumer<byte[]> onComplete;
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  private BufferedHttpBody(
      HttpRequestContext request, int maxBytes, Semaphore budget, Consumer<byte[]> onComplete) {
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
      HttpRequestContext request, int maxBytes, Semaphore budget, Consumer<byte[]> onComplete) {
    BufferedHttpBody body = new BufferedHttpBody(request, maxBytes, budget, onComplete);
    request.onEnd(() -> budget.release(body.bytes.size()));
    request.receive(body);
  }

  @Override
  public void onChunk(ByteBuf chunk, Runnable next) {
    try {
      if (chunk.readableBytes() > maxBytes - bytes.size()) {
        request.respond(
            413, "text/plain", "The request body is larger than " + maxBytes + " bytes.\n");
      } else if (!budget.tryAcquire(chunk.readableBytes())) {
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
    onComplete.accept(bytes.toByteArray());
  }

  @Override
  public void onAborted() {}
}
