package io.castellan.server.http;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.castellan.server.config.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Opens and holds the TCP socket of one outgoing request, which any thread may abort. */
final class RequestSocket {
  private static final long FIRST_TURN_MS = 1000;

  private record Turn(InetSocketAddress address, long limitMs) {}

  private @Nullable Socket held;
  private boolean aborted;

  /** Connects to the server, or to the HTTP proxy if there is one. */
  Socket connect(HostPort server, Proxy proxy, long timeoutMs) throws IOException {
    if (proxy.type() == Proxy.Type.SOCKS) {
      return connect(
          List.of(InetSocketAddress.createUnresolved(server.host(), server.port())),
          proxy,
          timeoutMs);
    }
    HostPort next =
        proxy.address() instanceof InetSocketAddress via
            ? new HostPort(via.getHostString(), via.getPort())
            : server;
    return connect(
        Arrays.stream(InetAddress.getAllByName(next.host()))
            .map(address -> new InetSocketAddress(address, next.port()))
            .toList(),
        Proxy.NO_PROXY,
        timeoutMs);
  }

  /**
   * Connects to any of a host's addresses. They take turns that double in length, so that a silent
   * address does not hide the next, and a slow one still gets its time.
   */
  Socket connect(List<InetSocketAddress> addresses, Proxy proxy, long timeoutMs)
      throws IOException {
    long firstMs = Math.max(1, Math.min(FIRST_TURN_MS, timeoutMs / addresses.size()));
    Queue<Turn> turns = new ArrayDeque<>();
    addresses.forEach(address -> turns.add(new Turn(address, firstMs)));
    long startNanos = System.nanoTime();
    long leftMs = timeoutMs;
    while (leftMs > 0) {
      Turn turn = turns.remove();
      Socket socket = new Socket(proxy);
      hold(socket);
      try {
        socket.connect(
            turn.address, socketTimeout(turns.isEmpty() ? leftMs : Math.min(leftMs, turn.limitMs)));
        socket.setTcpNoDelay(true);
        return socket;
      } catch (SocketTimeoutException silent) {
        turns.add(new Turn(turn.address, 2 * turn.limitMs));
      } catch (IOException e) {
        if (turns.isEmpty()) {
          throw e;
        }
      }
      leftMs = timeoutMs - NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }
    throw new SocketTimeoutException("no connection within " + timeoutMs + " ms");
  }

  static int socketTimeout(long timeoutMs) {
    return (int) Math.min(timeoutMs, Integer.MAX_VALUE);
  }

  /** Takes over a socket, and closes the previous one. */
  synchronized void hold(Socket socket) throws SocketException {
    close(held);
    held = socket;
    if (aborted) {
      close(socket);
      throw new SocketException("the request was aborted");
    }
  }

  /** Gives up the socket, and returns whether it is still open. */
  synchronized boolean release() {
    held = null;
    return !aborted;
  }

  synchronized void abort() {
    aborted = true;
    close(held);
  }

  static void close(@Nullable Socket socket) {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException alreadyBroken) {
      // No request depends on it any more.
    }
  }
}
