package io.castellan.server.accident;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.testing.FreePorts;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The network of a trial: loopback proxies that can hold back the bytes between two machines, and
 * deliver them later, as TCP does. Thread-safe.
 */
final class Switchboard implements AutoCloseable {
  /** Tells from a connection's first bytes which machine opened it; null stands for a client. */
  interface CallerId {
    @Nullable Machine of(String firstBytes);
  }

  private interface SocketTask {
    void run() throws IOException, InterruptedException;
  }

  private final boolean proxied;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();
  private final Map<Closeable, List<Machine>> endsBySocket = new ConcurrentHashMap<>();
  private Predicate<List<Machine>> held = ends -> false;
  private Predicate<List<Machine>> severed = ends -> false;

  /** Without {@code proxied}, connections are direct, so that a stopped node refuses them. */
  Switchboard(boolean proxied) {
    this.proxied = proxied;
  }

  /** Returns the port through which a machine, or a client if it is null, reaches a listener. */
  int route(@Nullable Machine from, Machine to, String listener) {
    return to.equals(from) ? to.port(listener) : sharedRoute(firstBytes -> from, to, listener);
  }

  /** Returns a port for a listener that advertises the same address to all. */
  int sharedRoute(CallerId caller, Machine to, String listener) {
    int port = to.port(listener);
    if (!proxied) {
      return port;
    }
    try {
      ServerSocket proxy = new ServerSocket(FreePorts.free(), 50, InetAddress.getLoopbackAddress());
      spawn(
          proxy,
          () -> {
            while (true) {
              Socket accepted = proxy.accept();
              spawn(accepted, () -> forward(accepted, caller, to, port));
            }
          });
      return proxy.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Holds back the connections whose ends match. A client's connection has one end. */
  synchronized void hold(Predicate<List<Machine>> connections) {
    held = connections;
    notifyAll();
  }

  /** Closes the connections whose ends match, and new ones until {@link #release}. */
  synchronized void sever(Predicate<List<Machine>> connections) throws IOException {
    severed = connections;
    for (var connection : endsBySocket.entrySet()) {
      if (severed.test(connection.getValue())) {
        connection.getKey().close();
      }
    }
  }

  synchronized void release() {
    severed = ends -> false;
    hold(ends -> false);
  }

  private void forward(Socket source, CallerId caller, Machine to, int port)
      throws IOException, InterruptedException {
    try (Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
      byte[] first = new byte[256];
      int length = Math.max(0, source.getInputStream().read(first));
      Machine from = caller.of(new String(first, 0, length, ISO_8859_1));
      List<Machine> ends = from == null ? List.of(to) : List.of(from, to);
      endsBySocket.put(source, ends);
      awaitRelease(ends);
      target.getOutputStream().write(first, 0, length);
      spawn(source, () -> copy(target, source, ends));
      copy(source, target, ends);
    }
  }

  private void copy(Socket from, Socket to, List<Machine> ends)
      throws IOException, InterruptedException {
    byte[] buffer = new byte[8192];
    try {
      to.setTcpNoDelay(true);
      for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
        awaitRelease(ends);
        to.getOutputStream().write(buffer, 0, read);
      }
    } finally {
      awaitRelease(ends); // The end of the connection is held back too.
    }
  }

  private synchronized void awaitRelease(List<Machine> ends)
      throws IOException, InterruptedException {
    while (held.test(ends)) {
      wait();
    }
    if (severed.test(ends)) {
      throw new IOException("severed");
    }
  }

  private void spawn(Closeable socket, SocketTask task) {
    sockets.add(socket);
    threads.execute(() -> {
      try (socket) {
        task.run();
      } catch (IOException | InterruptedException | RejectedExecutionException ended) {
        // One end has closed the connection, or the trial is over.
      } finally {
        sockets.remove(socket);
        endsBySocket.remove(socket);
      }
    });
  }

  @Override
  public void close() throws IOException {
    release();
    threads.shutdownNow();
    for (Closeable socket : sockets) {
      socket.close();
    }
  }
}
