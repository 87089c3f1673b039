package io.castellan.compat.history;

import io.castellan.compat.raw.Answer;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RovingSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A ZooKeeper client that reads and writes shared znodes and creates its own, through any available
 * server, and records each operation. Owned by its thread until that thread ends.
 */
final class JournalingClient implements Runnable {
  private static final int PATIENCE_MS = 4_000;
  private static final Pattern MZXID = Pattern.compile(" m=(\\d+) ");
  private static final Pattern DATA = Pattern.compile("^'([^']*)' ");

  private final int number;
  private final Workload workload;
  private final Random random;
  private final AtomicLong acknowledged;
  private final RovingSession session = new RovingSession(PATIENCE_MS);
  private final List<Event> events = new ArrayList<>();
  private int count;

  JournalingClient(int number, Workload workload, long seed, AtomicLong acknowledged) {
    this.number = number;
    this.workload = workload;
    this.random = new Random(seed + number);
    this.acknowledged = acknowledged;
  }

  List<Event> events() {
    return events;
  }

  int expirations() {
    return session.expirations();
  }

  @Override
  public void run() {
    while (workload.goesOn()) {
      try {
        if (session.isConnected()) {
          act();
          LockSupport.parkNanos(workload.pauseNanos());
        } else {
          List<Integer> ports = workload.ports();
          session.connect(ports.get(random.nextInt(ports.size())));
        }
      } catch (IOException notNow) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
      }
    }
    endSession();
  }

  /** Closes the session, so that its expiry does not cause an unrecorded write later. */
  private void endSession() {
    try {
      if (!session.isConnected()) {
        session.connect(workload.ports().get(0));
      }
      session.call(Ops.closeSession());
      session.close();
    } catch (IOException unreachable) {
      // The session will expire instead.
    }
  }

  private void act() throws IOException {
    String shared = Workload.register(random.nextInt(Workload.REGISTERS));
    int what = random.nextInt(100);
    String value = "c" + number + "-" + count++;
    if (what < 50) {
      write(Event.Kind.SET, shared, value);
    } else if (what < 80) {
      read(shared);
    } else {
      write(Event.Kind.CREATE, Workload.ROOT + "/" + value, value);
    }
  }

  private void write(Event.Kind kind, String path, String value) throws IOException {
    long startNanos = System.nanoTime();
    events.add(new Event(kind, path, value, startNanos, Event.NEVER, 0, 0));
    Answer answer =
        session.call(
            kind == Event.Kind.SET
                ? Ops.setData(path, Ops.utf8(value), -1)
                : Ops.create(path, value));
    if (answer.error() != 0) {
      session.close(); // the session expired or moved, so the write's outcome stays unknown
      return;
    }
    acknowledged.incrementAndGet();
    long endNanos = System.nanoTime();
    events.set(
        events.size() - 1,
        new Event(kind, path, value, startNanos, endNanos, answer.zxid(), answer.zxid()));
  }

  private void read(String path) throws IOException {
    long startNanos = System.nanoTime();
    Answer answer = session.call(Ops.read(4, path, false));
    if (answer.error() != 0) {
      session.close();
      return;
    }
    events.add(
        new Event(
            Event.Kind.GET,
            path,
            data(answer.text()),
            startNanos,
            System.nanoTime(),
            mzxid(answer.text()),
            answer.zxid()));
  }

  static long mzxid(String text) {
    Matcher matcher = MZXID.matcher(text);
    if (!matcher.find()) {
      throw new IllegalStateException("No mzxid in response: " + text);
    }
    return Long.parseLong(matcher.group(1));
  }

  static String data(String text) {
    Matcher matcher = DATA.matcher(text);
    if (!matcher.find()) {
      throw new IllegalStateException("No data in response: " + text);
    }
    return matcher.group(1);
  }
}
