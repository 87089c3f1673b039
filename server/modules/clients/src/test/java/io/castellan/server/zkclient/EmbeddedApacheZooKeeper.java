package io.castellan.server.zkclient;

import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** A standalone Apache ZooKeeper server inside the test's process, on a free loopback port. */
public final class EmbeddedApacheZooKeeper implements AutoCloseable {
  private static final int TICK_MS = 200;

  private final Path dir;
  private ZooKeeperServer server;
  private NIOServerCnxnFactory connections;
  private final InetSocketAddress address;

  public EmbeddedApacheZooKeeper(Path dir) throws IOException {
    this.dir = dir;
    this.address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.free());
    start();
  }

  /** Returns the address on which this ZooKeeper server accepts client connections. */
  public InetSocketAddress address() {
    return address;
  }

  /** Expires a session as if it had timed out. */
  public void expire(long sessionId) {
    server.closeSession(sessionId);
  }

  /** Expires every session except the given one. */
  public void expireAllExcept(long sessionId) {
    server.getSessionTracker().globalSessions().stream()
        .filter(id -> id != sessionId)
        .toList()
        .forEach(this::expire);
  }

  /** Closes every connection without ending its session. */
  public void dropConnections() {
    connections.getConnections().forEach(c -> c.close(null));
  }

  /** Restarts the server with the same port and data. */
  public void restart() throws IOException {
    close();
    start();
  }

  /** Starts the server. After {@link #close}, it reuses the same port and data. */
  public void start() throws IOException {
    try {
      server = new ZooKeeperServer(dir.toFile(), dir.toFile(), TICK_MS);
      server.setMinSessionTimeout(TICK_MS);
      server.setMaxSessionTimeout(60_000);
      connections = new NIOServerCnxnFactory();
      connections.configure(address, 100);
      connections.startup(server);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }

  @Override
  public void close() {
    connections.shutdown();
    server.shutdown();
    try {
      server.getZKDatabase().close();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
