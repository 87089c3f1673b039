package io.castellan.compat.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * Generates ZooKeeper load from four sessions spread over the servers, and prints the operations
 * per second. Arguments: {@code CONNECT get|set|create OPERATIONS RATE ROOT}.
 *
 * <p>{@code get} and {@code set} use a single 100-byte znode, and {@code create} adds znodes under
 * {@code ROOT}. The program sends {@code RATE} operations per second. If {@code RATE} is 0, it
 * keeps 50 operations in flight per session instead.
 */
public final class ZnodeLoadGenerator {
  private static final int SESSIONS = 4;
  private static final int IN_FLIGHT = 50;
  private static final long EARLY_NANOS = 1_000_000;
  private static final byte[] DATA = new byte[100];

  private final String operation;
  private final String root;
  private final AtomicLong completed = new AtomicLong();
  private final AtomicInteger failed = new AtomicInteger();

  private ZnodeLoadGenerator(String operation, String root) {
    this.operation = operation;
    this.root = root;
  }

  public static void main(String[] args) throws Exception {
    int operations = Integer.parseInt(args[2]) / SESSIONS;
    double rate = Double.parseDouble(args[3]) / SESSIONS;
    List<ZooKeeper> sessions = new ArrayList<>();
    String[] servers = args[0].split(",", -1);
    for (int i = 0; i < SESSIONS; i++) {
      sessions.add(ZooKeeperSessionOpener.open(servers[i % servers.length]));
    }
    sessions.get(0).create(args[4], DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    ZnodeLoadGenerator load = new ZnodeLoadGenerator(args[1], args[4]);
    CountDownLatch done = new CountDownLatch(SESSIONS);
    long startNanos = System.nanoTime();
    for (int i = 0; i < SESSIONS; i++) {
      ZooKeeper session = sessions.get(i);
      // sync first, because the root may have been created through another server
      session.sync(args[4], (code, path, context) -> {}, null);
      String prefix = "/s" + i + "-";
      Thread sender =
          new Thread(() -> load.send(session, prefix, operations, rate, done), "load-" + i);
      sender.start();
    }
    done.await();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    for (ZooKeeper session : sessions) {
      session.close();
    }
    if (load.failed.get() > 0) {
      throw new IOException(load.failed.get() + " operations failed");
    }
    System.out.println(Math.round(load.completed.get() / seconds));
  }

  private void send(
      ZooKeeper session, String prefix, int operations, double rate, CountDownLatch done) {
    Semaphore inFlight = new Semaphore(IN_FLIGHT);
    long startNanos = System.nanoTime();
    for (int i = 0; i < operations; i++) {
      if (rate > 0) {
        long due = startNanos + (long) (i * 1e9 / rate);
        // Send operations up to a millisecond ahead of schedule, because sleeping before each one
        // would cost more than the operation itself.
        while (due - System.nanoTime() > EARLY_NANOS) {
          LockSupport.parkNanos(EARLY_NANOS);
        }
      }
      inFlight.acquireUninterruptibly();
      if (operation.equals("get")) {
        session.getData(
            root, false, (code, path, context, data, stat) -> onResponse(code, inFlight), null);
      } else if (operation.equals("set")) {
        session.setData(
            root, DATA, -1, (code, path, context, stat) -> onResponse(code, inFlight), null);
      } else {
        session.create(
            root + prefix + i,
            DATA,
            Ids.OPEN_ACL_UNSAFE,
            CreateMode.PERSISTENT,
            (code, path, context, name) -> onResponse(code, inFlight),
            null);
      }
    }
    inFlight.acquireUninterruptibly(IN_FLIGHT);
    done.countDown();
  }

  private void onResponse(int code, Semaphore inFlight) {
    if (code == 0) {
      completed.incrementAndGet();
    } else {
      failed.incrementAndGet();
    }
    inFlight.release();
  }
}
