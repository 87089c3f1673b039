package io.castellan.compat.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * Changes a znode that many sessions watch and read again after each event. For each change, prints
 * the milliseconds from the setData call to the last session's event. Arguments: {@code CONNECT
 * SESSIONS CHANGES}.
 */
public final class WatchFanOutClient {
  private static final String PATH = "/watched";
  private static final int TIMEOUT_SECONDS = 60;

  private final Semaphore reads = new Semaphore(0);
  private final AtomicLong lastEventNanos = new AtomicLong(System.nanoTime());

  private WatchFanOutClient() {}

  public static void main(String[] args) throws Exception {
    new WatchFanOutClient().run(args[0], Integer.parseInt(args[1]), Integer.parseInt(args[2]));
  }

  private void run(String connect, int count, int changes) throws Exception {
    ZooKeeper writer = ZooKeeperSessionOpener.open(connect);
    List<ZooKeeper> sessions = new ArrayList<>(List.of(writer));
    try {
      writer.create(PATH, new byte[100], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      for (int i = 0; i < count; i++) {
        ZooKeeper session = ZooKeeperSessionOpener.open(connect);
        sessions.add(session);
        new Reader(session).read();
      }
      awaitReads(count);
      for (int i = 0; i < changes; i++) {
        long startNanos = System.nanoTime();
        writer.setData(PATH, new byte[100], -1);
        awaitReads(count);
        System.out.println((lastEventNanos.get() - startNanos) / 1e6);
      }
    } finally {
      // Each close takes 100 ms, for which the client sleeps.
      List<Thread> closers = sessions.stream().map(s -> new Thread(() -> close(s))).toList();
      closers.forEach(Thread::start);
      for (Thread closer : closers) {
        closer.join();
      }
    }
  }

  private void awaitReads(int count) throws IOException, InterruptedException {
    if (!reads.tryAcquire(count, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IOException("Only " + reads.availablePermits() + " sessions read " + PATH);
    }
  }

  private static void close(ZooKeeper session) {
    try {
      session.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Reader implements Watcher {
    private final ZooKeeper session;

    Reader(ZooKeeper session) {
      this.session = session;
    }

    void read() {
      session.getData(
          PATH,
          this,
          (code, path, context, data, stat) -> {
            if (code == Code.OK.intValue()) {
              reads.release();
            }
          },
          null);
    }

    @Override
    public void process(WatchedEvent event) {
      if (event.getType() == Event.EventType.NodeDataChanged) {
        lastEventNanos.accumulateAndGet(System.nanoTime(), Math::max);
        read();
      }
    }
  }
}
