package io.castellan.compat.harness;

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
public final class Wire implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Observes the bytes that one connection sends to the target. */
  @FunctionalInterface
  interface Ear {
    /** Called with the next {@code count} bytes, at the start of {@code bytes}. */
    void hear(byte[] bytes, int count);
  }

  private final int target;
  private final Supplier<Ear> ears;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile boolean cutThere;
  private volatile boolean cutBack;

  /** Starts a proxy to a port, which need not be listening yet. */
  public Wire(int target) {
    this(target, () -> (bytes, count) -> {});
  }

  /**
   * Starts a proxy that reports the traffic sent to the target.
   *
   * @param ears supplies one listener per connection
   */
  Wire(int target, Supplier<Ear> ears) {
    this.target = target;
    this.ears = ears;
    try {
      this.listener = new ServerSocket(Ports.free(), 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    start("accept", this::accept);
  }

  /** Returns the port that the proxy listens on. */
  public int port() {
    return listener.getLocalPort();
  }

  /** Starts dropping traffic in both directions. */
  public void cut() {
    cutThere = true;
    cutBack = true;
  }

  /** Starts dropping traffic from the target. The target still receives everything sent to it. */
  public void cutAnswers() {
    cutBack = true;
  }

  /** Stops dropping traffic. Existing connections may have lost data, so they are closed. */
  public void mend() {
    sockets.forEach(Wire::close);
    cutThere = false;
    cutBack = false;
  }

  private void accept() {
    try {
      while (true) {
        Socket near = listener.accept();
        sockets.add(near);
        if (!cutThere) {
          start("connect", () -> connect(near));
        }
      }
    } catch (IOException closed) {
      // The proxy was closed.
    }
  }

  private void connect(Socket near) {
    try {
      Socket far = reachTarget();
      sockets.add(far);
      near.setTcpNoDelay(true);
      far.setTcpNoDelay(true);
      start("back", () -> carry(far, near, () -> cutBack, (bytes, count) -> {}));
      carry(near, far, () -> cutThere, ears.get());
    } catch (IOException refused) {
      close(near);
    }
  }

  /**
   * Connects to the target, retrying for a while if it is not listening yet. The client's
   * connection has already been accepted, so it can no longer be refused.
   */
  private Socket reachTarget() throws IOException {
    long untilNanos = System.nanoTime() + PATIENCE_NANOS;
    while (true) {
      try {
        return new Socket(InetAddress.getLoopbackAddress(), target);
      } catch (ConnectException refused) {
        if (cutThere || System.nanoTime() > untilNanos) {
          throw refused;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private void carry(Socket from, Socket to, BooleanSupplier isCut, Ear ear) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try {
      for (int read = from.getInputStream().read(buffer);
          read >= 0;
          read = from.getInputStream().read(buffer)) {
        if (!isCut.getAsBoolean()) {
          ear.hear(buffer, read);
          to.getOutputStream().write(buffer, 0, read);
        }
      }
    } catch (IOException reset) {
      // Handled below like end of stream.
    }
    if (!cutThere && !cutBack) {
      close(from);
      close(to);
    }
  }

  private void start(String what, Runnable task) {
    Thread thread = new Thread(task, "proxy-" + what + "-" + target);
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
    cut();
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    sockets.forEach(Wire::close);
  }
}
