package io.castellan.server.http;

import io.netty.buffer.ByteBuf;

/** Receives the body of a request in chunks, on the connection's event loop. */
public interface HttpBodyConsumer {
  /**
   * Receives one chunk of the HTTP request body.
   *
   * @param chunk the chunk, which the implementation must release
   * @param next a callback that the implementation runs, on any thread, when it is ready for the
   *     next chunk
   */
  void onChunk(ByteBuf chunk, Runnable next);

  /** Called after the last chunk of the HTTP request body. */
  void onEnd();

  /** Called if the connection closes before the end of the body. No response can be sent. */
  void onAborted();
}
