package io.castellan.compat.harness;

import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A TCP proxy on 127.0.0.1 that can silently drop traffic in one or both directions while the
 * connections stay open. This simulates a network partition, as opposed to a crashed server.
 */
public final class BlackholeProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final long CONNECT_RETRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long CONNECT_RETRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Observes the bytes that one client connection sends through the proxy to the server. */
  @FunctionalInterface
  public interface TrafficListener {
    /**
     * Called with each chunk of data that passes through the proxy. The data is in the first {@code
     * count} elements of {@code bytes}.
     */
    void onBytes(byte[] bytes, int count);
  }

  private final int targetPort;
  private final Supplier<TrafficListener> trafficListeners;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
  private volatile boolean dropRequests;
  private volatile boolean dropResponses;

  /** Starts a proxy to a port, which need not be listening yet. */
  public BlackholeProxy(int targetPort) {
    this(targetPort, () -> (bytes, count) -> {});
  }

  /**
   * Starts a proxy that reports the traffic sent to the target.
   *
   * @param trafficListeners supplies one listener per connection
   */
  public BlackholeProxy(int targetPort, Supplier<TrafficListener> trafficListeners) {
    this.targetPort = targetPort;
    this.trafficListeners = trafficListeners;
    try {
      this.listener = new ServerSocket(FreePorts.free(), 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    startThread("accept", this::accept);
  }

  /** Returns the port that the proxy listens on. */
  public int port() {
    return listener.getLocalPort();
  }

  /** Starts dropping traffic in both directions. */
  public void dropAllTraffic() {
    dropRequests = true;
    dropResponses = true;
  }

  /**
   * Starts dropping the data that the proxied server sends to its clients. The server still
   * receives their requests.
   */
  public void dropResponses() {
    dropResponses = true;
  }

  /** Silences the connections that are open now, as a firewall does. New ones work. */
  public void forgetConnections() {
    forgotten.addAll(sockets);
  }

  /** Refuses connections from now on, as a new firewall rule does. The open ones go on. */
  public void refuseNewConnections() throws IOException {
    listener.close();
  }

  /** Stops dropping traffic. Existing connections may have lost data, so they are closed. */
  public void restore() {
    sockets.forEach(BlackholeProxy::close);
    dropRequests = false;
    dropResponses = false;
  }

  private void accept() {
    try {
      while (true) {
        Socket clientSocket = listener.accept();
        sockets.add(clientSocket);
        if (!dropRequests) {
          startThread("connect", () -> connect(clientSocket));
        }
      }
    } catch (IOException closed) {
      // The proxy's listening socket was closed, so stop accepting connections.
    }
  }

  private void connect(Socket clientSocket) {
    try {
      Socket serverSocket = connectToTarget();
      sockets.add(serverSocket);
      clientSocket.setTcpNoDelay(true);
      serverSocket.setTcpNoDelay(true);
      startThread(
          "back",
          () -> forward(serverSocket, clientSocket, () -> dropResponses, (bytes, count) -> {}));
      forward(clientSocket, serverSocket, () -> dropRequests, trafficListeners.get());
    } catch (IOException error) {
      close(clientSocket);
    }
  }

  /**
   * Connects to the proxy's target, retrying for a while if the target is not listening yet. The
   * proxy retries because it has already accepted the client's connection and cannot pass a refusal
   * on to the client.
   */
  private Socket connectToTarget() throws IOException {
    long untilNanos = System.nanoTime() + CONNECT_RETRY_TIMEOUT_NANOS;
    while (true) {
      try {
        return new Socket(InetAddress.getLoopbackAddress(), targetPort);
      } catch (ConnectException error) {
        if (dropRequests || System.nanoTime() > untilNanos) {
          throw error;
        }
        LockSupport.parkNanos(CONNECT_RETRY_INTERVAL_NANOS);
      }
    }
  }

  private void forward(
      Socket from, Socket to, BooleanSupplier isDropping, TrafficListener trafficListener) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      for (int read = from.getInputStream().read(buffer);
          read >= 0;
          read = from.getInputStream().read(buffer)) {
        if (!isDropping.getAsBoolean() && !forgotten.contains(from)) {
          trafficListener.onBytes(buffer, read);
          to.getOutputStream().write(buffer, 0, read);
        }
      }
    } catch (IOException reset) {
      // A connection reset is handled like the end of the stream.
    }
    if (!dropRequests && !dropResponses && !forgotten.contains(from)) {
      close(from);
      close(to);
    }
  }

  private void startThread(String role, Runnable task) {
    Thread thread = new Thread(task, "proxy-" + role + "-" + targetPort);
    thread.setDaemon(true);
    thread.start();
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    dropAllTraffic();
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    sockets.forEach(BlackholeProxy::close);
  }
}
