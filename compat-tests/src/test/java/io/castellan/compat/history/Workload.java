package io.castellan.compat.history;

import io.castellan.compat.harness.Waiting;
import io.castellan.compat.raw.Answer;
import io.castellan.compat.raw.Op;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RovingSession;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs concurrent clients against a ZooKeeper ensemble until stopped, and then checks their
 * histories for consistency.
 */
public final class Workload implements AutoCloseable {
  /** The parent of all znodes that the clients use. */
  static final String ROOT = "/work";

  /** The number of znodes that all clients write to. */
  static final int REGISTERS = 4;

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final List<Integer> ports;
  private final long pauseNanos;
  private final AtomicLong acknowledged = new AtomicLong();
  private final List<JournalingClient> clients = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean over;

  /**
   * Starts the clients.
   *
   * @param ports the client ports of the ensemble's servers
   * @param count the number of clients
   * @param pauseMicros the delay between a response and a client's next request
   */
  public Workload(List<Integer> ports, int count, int pauseMicros) {
    this.ports = List.copyOf(ports);
    this.pauseNanos = TimeUnit.MICROSECONDS.toNanos(pauseMicros);
    long seed = System.nanoTime();
    call(Ops.create(ROOT, ""));
    for (int i = 0; i < REGISTERS; i++) {
      call(Ops.create(register(i), "new"));
    }
    for (int i = 0; i < count; i++) {
      JournalingClient client = new JournalingClient(i, this, seed, acknowledged);
      clients.add(client);
      Thread thread = new Thread(client, "client-" + i);
      thread.start();
      threads.add(thread);
    }
  }

  static String register(int number) {
    return ROOT + "/register-" + number;
  }

  boolean goesOn() {
    return !over;
  }

  List<Integer> ports() {
    return ports;
  }

  long pauseNanos() {
    return pauseNanos;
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
    Waiting.until(writes + " more acknowledged writes", LIMIT, () -> acknowledged() >= target);
  }

  /** Stops the clients and waits for their threads to end. */
  public void end() {
    over = true;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while stopping the clients", e);
    }
  }

  /** Returns the number of session expirations. Call it after {@link #end}. */
  public int expirations() {
    return clients.stream().mapToInt(JournalingClient::expirations).sum();
  }

  /**
   * Checks the histories for consistency, and against the final state of the znodes. Call it after
   * {@link #end}.
   *
   * @throws AssertionError describing the first violation
   */
  public void check() {
    Verdict verdict = new Verdict(clients.stream().map(JournalingClient::events).toList());
    verdict.check();
    for (int i = 0; i < REGISTERS; i++) {
      String text = call(Ops.read(4, register(i), false)).text();
      verdict.checkFinal(register(i), JournalingClient.mzxid(text), JournalingClient.data(text));
    }
    verdict.checkCreated(call(Ops.read(8, ROOT, false)).text());
  }

  /** Runs an operation after a sync, in a new session on any available server. */
  private Answer call(Op op) {
    List<Answer> answers = new ArrayList<>();
    Waiting.until(
        op.label(),
        LIMIT,
        () -> {
          for (int port : ports) {
            try (RovingSession session = new RovingSession(5_000)) {
              session.connect(port);
              session.call(Ops.sync("/"));
              answers.add(session.call(op));
              return true;
            } catch (IOException notThere) {
              // Try the next server.
            }
          }
          return false;
        });
    return answers.get(answers.size() - 1);
  }

  @Override
  public void close() {
    end();
  }
}
