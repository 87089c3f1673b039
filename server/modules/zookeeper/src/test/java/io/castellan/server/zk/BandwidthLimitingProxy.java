package io.castellan.server.zk;

import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/** A loopback TCP proxy that limits the bandwidth from the target back to the client. */
final class BandwidthLimitingProxy implements AutoCloseable {
  private static final int CHUNK_BYTES = 16 * 1024;

  private final int targetPort;
  private final long chunkNanos;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  /**
   * Starts the proxy.
   *
   * @param bytesPerSecond the bandwidth limit for data from the target
   */
  BandwidthLimitingProxy(int targetPort, int bytesPerSecond) throws IOException {
    this.targetPort = targetPort;
    this.chunkNanos = 1_000_000_000L * CHUNK_BYTES / bytesPerSecond;
    this.listener = new ServerSocket(FreePorts.free(), 50, InetAddress.getLoopbackAddress());
    start(this::accept);
  }

  int port() {
    return listener.getLocalPort();
  }

  private void accept() throws IOException {
    while (true) {
      Socket clientSocket = track(listener.accept());
      Socket targetSocket = track(new Socket());
      // A small receive buffer keeps the kernel from absorbing the data that should be throttled.
      targetSocket.setReceiveBufferSize(CHUNK_BYTES);
      targetSocket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
      start(() -> clientSocket.getInputStream().transferTo(targetSocket.getOutputStream()));
      start(() -> copyThrottled(targetSocket, clientSocket));
    }
  }

  private Socket track(Socket socket) {
    sockets.add(socket);
    return socket;
  }

  private void copyThrottled(Socket from, Socket to) throws IOException {
    byte[] buffer = new byte[CHUNK_BYTES];
    try (from;
        to) {
      for (int read = 0; read >= 0; read = from.getInputStream().read(buffer)) {
        to.getOutputStream().write(buffer, 0, read);
        // Sleep for as long as these bytes take at the limited rate.
        LockSupport.parkNanos(chunkNanos * read / CHUNK_BYTES);
      }
    }
  }

  private interface Task {
    void run() throws IOException;
  }

  private static void start(Task task) {
    Thread thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (IOException closed) {
                // The client or the target closed the connection, so stop forwarding.
              }
            },
            "throttling-proxy");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() {
    try {
      listener.close();
      for (Socket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
