package io.castellan.server.zk;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/** A standalone Castellan ZooKeeper server on a free port, with factory methods for clients. */
final class TestZkServer implements AutoCloseable {
  static final int TICK_MS = 200;

  final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final NettyTransport transport = NettyTransport.open("test-io", 2);
  private final ZooKeeperServer server;

  private TestZkServer(Path directory, Map<String, String> settings, StateBudget budget)
      throws IOException {
    Map<String, String> config =
        new HashMap<>(
            Map.of(
                "dataDir",
                directory.toString(),
                "clientPort",
                "0",
                "clientPortAddress",
                "127.0.0.1",
                "tickTime",
                String.valueOf(TICK_MS),
                "preAllocSize",
                "64",
                "maxClientCnxns",
                "0",
                "4lw.commands.whitelist",
                "*"));
    Map<String, String> properties = new HashMap<>();
    settings.forEach(
        // Pass the znode.*, java.* and jute.* keys as system properties, because Apache ZooKeeper
        // does not read them from zoo.cfg.
        (key, value) ->
            (key.startsWith("znode.") || key.startsWith("java.") || key.startsWith("jute.")
                    ? properties
                    : config)
                .put(key, value));
    try {
      server =
          ZooKeeperServer.start(
              ZooCfg.of(config, properties),
              transport,
              null,
              budget,
              Clock.SYSTEM,
              (lane, cause) -> failure.set(cause));
    } catch (IOException | RuntimeException e) {
      transport.close();
      throw e;
    }
  }

  static TestZkServer start(Path directory) throws IOException {
    return start(directory, Map.of());
  }

  static TestZkServer start(Path directory, StateBudget budget) throws IOException {
    return new TestZkServer(directory, Map.of(), budget);
  }

  static TestZkServer start(Path directory, Map<String, String> settings) throws IOException {
    return new TestZkServer(directory, settings, StateBudget.PROCESS);
  }

  int port() {
    return server.address().getPort();
  }

  int securePort() {
    return Objects.requireNonNull(server.secureAddress()).getPort();
  }

  @Nullable InetSocketAddress adminAddress() {
    return server.adminAddress();
  }

  int prometheusPort() {
    return Objects.requireNonNull(server.prometheusAddress()).getPort();
  }

  io.netty.channel.local.LocalAddress localAddress() {
    return server.localAddress();
  }

  /** Returns a connected Apache ZooKeeper client. */
  ZooKeeper client() throws Exception {
    return client(new EventRecorder());
  }

  ZooKeeper client(EventRecorder events) throws Exception {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + port(), 10_000, events);
    events.awaitConnected();
    return client;
  }

  RawZkClient rawClient() throws IOException {
    return new RawZkClient(port());
  }

  @Override
  public void close() {
    server.close();
    transport.close();
    Throwable cause = failure.get();
    if (cause != null) {
      throw new IllegalStateException("A lane of the ZooKeeper server failed", cause);
    }
  }

  /** Records the events that an Apache ZooKeeper client receives. */
  static final class EventRecorder implements Watcher {
    private final CountDownLatch connected = new CountDownLatch(1);
    private final CountDownLatch expired = new CountDownLatch(1);
    private final LinkedBlockingQueue<String> events = new LinkedBlockingQueue<>();

    @Override
    public void process(WatchedEvent event) {
      if (event.getState() == Event.KeeperState.Expired) {
        expired.countDown();
      }
      if (event.getType() == Event.EventType.None) {
        if (event.getState() == Event.KeeperState.SyncConnected) {
          connected.countDown();
        }
        return;
      }
      events.add(event.getType() + " " + event.getPath());
    }

    void awaitConnected() throws InterruptedException {
      if (!connected.await(10, TimeUnit.SECONDS)) {
        throw new AssertionError("The client did not connect within 10 s");
      }
    }

    void awaitExpired() throws InterruptedException {
      if (!expired.await(10, TimeUnit.SECONDS)) {
        throw new AssertionError("The session did not expire within 10 s");
      }
    }

    /** Returns the next watch event, or {@code none} after a timeout. */
    String next() throws InterruptedException {
      String event = events.poll(60, TimeUnit.SECONDS);
      return event == null ? "none" : event;
    }

    boolean isEmpty() {
      return events.isEmpty();
    }
  }
}
