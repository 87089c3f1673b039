package io.castellan.compat.history;

import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.ReconnectingZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs concurrent clients against a ZooKeeper ensemble until stopped, and then checks their
 * histories for consistency.
 *
 * <p>The clients run at full speed while the test waits for progress, and for some writes after
 * that, when it injects its next fault. Then they slow down, to leave the CPU to servers that are
 * starting, except in the full matrix.
 */
public final class ZkConsistencyWorkload implements AutoCloseable {
  /** The parent of all znodes that the clients use. */
  static final String ROOT = "/work";

  /** The number of znodes that all clients write to. */
  static final int REGISTERS = 4;

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int EXTRA_FAST_WRITES = 200;
  private static final long SLOW_PAUSE_NANOS =
      TimeUnit.MILLISECONDS.toNanos(CompatibilityMatrix.isFull() ? 0 : 20);

  private final List<Integer> ports;
  private final long pauseNanos;
  private final AtomicLong acknowledged = new AtomicLong();
  private final List<HistoryRecordingZkClient> clients = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile long fastUntilWrites = EXTRA_FAST_WRITES;
  private volatile boolean stopped;

  /**
   * Starts the clients.
   *
   * @param ports the client ports of the ensemble's servers
   * @param count the number of clients
   * @param pauseMicros the delay between a response and a client's next request, at full speed
   */
  public ZkConsistencyWorkload(List<Integer> ports, int count, int pauseMicros) {
    this.ports = List.copyOf(ports);
    this.pauseNanos = TimeUnit.MICROSECONDS.toNanos(pauseMicros);
    long seed = System.nanoTime();
    call(RawZkRequestFactory.create(ROOT, ""));
    for (int i = 0; i < REGISTERS; i++) {
      call(RawZkRequestFactory.create(register(i), "new"));
    }
    for (int i = 0; i < count; i++) {
      HistoryRecordingZkClient client = new HistoryRecordingZkClient(i, this, seed, acknowledged);
      clients.add(client);
      Thread thread = new Thread(client, "client-" + i);
      thread.start();
      threads.add(thread);
    }
  }

  static String register(int number) {
    return ROOT + "/register-" + number;
  }

  boolean isRunning() {
    return !stopped;
  }

  List<Integer> ports() {
    return ports;
  }

  long pauseNanos() {
    return acknowledged() < fastUntilWrites ? pauseNanos : Math.max(pauseNanos, SLOW_PAUSE_NANOS);
  }

  /** Returns the number of writes acknowledged so far. */
  public long acknowledged() {
    return acknowledged.get();
  }

  /**
   * Waits until the given number of additional writes are acknowledged, which shows that the
   * ensemble is available.
   */
  public void awaitProgress(int writes) {
    long target = acknowledged() + writes;
    fastUntilWrites = target + EXTRA_FAST_WRITES;
    Await.until(writes + " more acknowledged writes", TIMEOUT, () -> acknowledged() >= target);
  }

  /** Stops the clients and waits for their threads to end. */
  public void stop() {
    stopped = true;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while stopping the clients", e);
    }
  }

  /** Returns the number of session expirations. Call it after {@link #stop}. */
  public int expirations() {
    return clients.stream().mapToInt(HistoryRecordingZkClient::expirations).sum();
  }

  /**
   * Checks that the operations recorded by all clients are linearizable and agree with the final
   * state of the znodes. Call it after {@link #stop}.
   *
   * @throws AssertionError describing the first violation
   */
  public void check() {
    ZkLinearizabilityChecker checker =
        new ZkLinearizabilityChecker(
            clients.stream().map(HistoryRecordingZkClient::operations).toList());
    checker.check();
    for (int i = 0; i < REGISTERS; i++) {
      String text = call(RawZkRequestFactory.read(4, register(i), false)).text();
      checker.checkFinal(
          register(i), HistoryRecordingZkClient.mzxid(text), HistoryRecordingZkClient.data(text));
    }
    checker.checkCreated(call(RawZkRequestFactory.read(8, ROOT, false)).text());
  }

  /**
   * Opens a new session on any available server, sends a sync, and then sends the given request.
   */
  private RawZkResponse call(RawZkRequest request) {
    List<RawZkResponse> responses = new ArrayList<>();
    Await.until(
        request.label(),
        TIMEOUT,
        () -> {
          for (int port : ports) {
            try (ReconnectingZkSession session = new ReconnectingZkSession(5_000)) {
              session.connect(port);
              session.call(RawZkRequestFactory.sync("/"));
              responses.add(session.call(request));
              return true;
            } catch (IOException unreachable) {
              // The attempt failed on this ZooKeeper server, so try the next one.
            }
          }
          return false;
        });
    return responses.get(responses.size() - 1);
  }

  @Override
  public void close() {
    stop();
  }
}
