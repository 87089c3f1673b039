package io.castellan.server.http;

import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An HTTP client's idle connections, bounded in number and in time. Thread-safe. */
final class KeepAlivePool {
  /**
   * A connection to a server.
   *
   * @param origin the scheme, host and port
   * @param tcp the socket to close, because closing a TLS socket may block
   * @param http the socket that carries HTTP, with TLS if the scheme has it
   */
  record Connection(String origin, Socket tcp, Socket http) {
    /** What a server sends unasked must not be taken for the response to the next request. */
    boolean hasInput() throws IOException {
      return tcp.getInputStream().available() > 0 || http.getInputStream().available() > 0;
    }
  }

  /** Whoever completes the future owns the connection. A timeout or a cancellation closes it. */
  private record Idle(Connection connection, CompletableFuture<?> taken) {}

  private final int capacity;
  private final long maxIdleMs;

  /** The most recently used is last. */
  private final List<Idle> idle = new ArrayList<>();

  KeepAlivePool(int capacity, long maxIdleMs) {
    this.capacity = capacity;
    this.maxIdleMs = maxIdleMs;
  }

  synchronized void add(Connection connection) {
    CompletableFuture<?> taken =
        new CompletableFuture<>().orTimeout(maxIdleMs, TimeUnit.MILLISECONDS);
    var _ =
        taken.exceptionally(expired -> {
          RequestSocket.close(connection.tcp);
          return null;
        });
    idle.add(new Idle(connection, taken));
    if (idle.size() > capacity) {
      idle.remove(0).taken.cancel(false);
    }
  }

  /** Removes the most recently used connection to an origin, or returns null. */
  synchronized @Nullable Connection take(String origin) {
    for (int i = idle.size() - 1; i >= 0; i--) {
      Connection connection = idle.get(i).connection;
      if (connection.origin.equals(origin) && idle.remove(i).taken.complete(null)) {
        return connection;
      }
    }
    return null;
  }

  synchronized void clear() {
    idle.forEach(each -> each.taken.cancel(false));
    idle.clear();
  }
}
