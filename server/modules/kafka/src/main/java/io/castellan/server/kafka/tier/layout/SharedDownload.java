package io.castellan.server.kafka.tier.layout;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * A download that several threads share. The first thread to need it runs it, so a reader never
 * waits for its turn behind read-ahead.
 */
final class SharedDownload<T> extends FutureTask<T> {
  SharedDownload(Callable<T> task) {
    super(task);
  }

  T await() throws IOException {
    run();
    try {
      return get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while waiting for a download");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause
          ? cause
          : new IOException("A download failed: " + e.getCause(), e.getCause());
    }
  }
}
