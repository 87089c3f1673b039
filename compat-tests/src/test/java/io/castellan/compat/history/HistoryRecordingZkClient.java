package io.castellan.compat.history;

import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.ReconnectingZkSession;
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
 * A ZooKeeper test client that records each of its operations. It reads and writes znodes that all
 * clients share, and also creates new znodes. It connects to whichever server is available. Only
 * the client's own thread may use it until that thread ends.
 */
final class HistoryRecordingZkClient implements Runnable {
  private static final int TIMEOUT_MS = 4_000;
  private static final Pattern MZXID = Pattern.compile(" m=(\\d+) ");
  private static final Pattern DATA = Pattern.compile("^'([^']*)' ");

  private final int number;
  private final ZkConsistencyWorkload workload;
  private final Random random;
  private final AtomicLong acknowledged;
  private final ReconnectingZkSession session = new ReconnectingZkSession(TIMEOUT_MS);
  private final List<RecordedZkOperation> operations = new ArrayList<>();
  private int count;

  HistoryRecordingZkClient(
      int number, ZkConsistencyWorkload workload, long seed, AtomicLong acknowledged) {
    this.number = number;
    this.workload = workload;
    this.random = new Random(seed + number);
    this.acknowledged = acknowledged;
  }

  List<RecordedZkOperation> operations() {
    return operations;
  }

  int expirations() {
    return session.expirations();
  }

  @Override
  public void run() {
    while (workload.isRunning()) {
      try {
        if (session.isConnected()) {
          performRandomOperation();
          LockSupport.parkNanos(workload.pauseNanos());
        } else {
          List<Integer> ports = workload.ports();
          session.connect(ports.get(random.nextInt(ports.size())));
        }
      } catch (IOException unavailable) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
      }
    }
    endSession();
  }

  /**
   * Closes the session explicitly. If it expired later instead, that would cause a write that is
   * missing from the recorded history.
   */
  private void endSession() {
    try {
      if (!session.isConnected()) {
        session.connect(workload.ports().get(0));
      }
      session.call(RawZkRequestFactory.closeSession());
      session.close();
    } catch (IOException unreachable) {
      // No server is reachable, so the session is left to expire.
    }
  }

  private void performRandomOperation() throws IOException {
    String sharedPath =
        ZkConsistencyWorkload.register(random.nextInt(ZkConsistencyWorkload.REGISTERS));
    int choice = random.nextInt(100);
    String value = "c" + number + "-" + count++;
    if (choice < 50) {
      write(RecordedZkOperation.Kind.SET, sharedPath, value);
    } else if (choice < 80) {
      read(sharedPath);
    } else {
      write(RecordedZkOperation.Kind.CREATE, ZkConsistencyWorkload.ROOT + "/" + value, value);
    }
  }

  private void write(RecordedZkOperation.Kind kind, String path, String value) throws IOException {
    long startNanos = System.nanoTime();
    operations.add(
        new RecordedZkOperation(
            kind, path, value, startNanos, RecordedZkOperation.NO_RESPONSE, 0, 0));
    RawZkResponse response =
        session.call(
            kind == RecordedZkOperation.Kind.SET
                ? RawZkRequestFactory.setData(path, RawZkRequestFactory.utf8(value), -1)
                : RawZkRequestFactory.create(path, value));
    if (response.error() != 0) {
      // The session expired or moved to another server, so it remains unknown whether the write was
      // applied.
      session.close();
      return;
    }
    acknowledged.incrementAndGet();
    long endNanos = System.nanoTime();
    operations.set(
        operations.size() - 1,
        new RecordedZkOperation(
            kind, path, value, startNanos, endNanos, response.zxid(), response.zxid()));
  }

  private void read(String path) throws IOException {
    long startNanos = System.nanoTime();
    RawZkResponse response = session.call(RawZkRequestFactory.read(4, path, false));
    if (response.error() != 0) {
      session.close();
      return;
    }
    operations.add(
        new RecordedZkOperation(
            RecordedZkOperation.Kind.GET,
            path,
            data(response.text()),
            startNanos,
            System.nanoTime(),
            mzxid(response.text()),
            response.zxid()));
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
