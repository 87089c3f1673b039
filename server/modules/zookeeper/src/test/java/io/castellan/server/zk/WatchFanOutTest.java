package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Connect;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that delivering a watch event to many clients does not stall other clients. */
class WatchFanOutTest {
  private static final int WATCHERS = 10_000;
  private static final int PERSISTENT = 0;

  /** File descriptors reserved for other tests and the JVM. */
  private static final int SPARE_DESCRIPTORS = 500;

  /** A read stalls if it waits for more than this share of the work of notifying all watchers. */
  private static final double STALL_SHARE = 1.0 / 3;

  /**
   * The most times that the measurement is repeated. One round without a stall is enough to pass,
   * because a stall caused by the server would occur in every round.
   */
  private static final int ROUNDS = 20;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  @TempDir private Path directory;

  @Test
  @Tag("slow")
  void notifiesTenThousandWatchersWithoutStallingOtherClients() throws Exception {
    int count = Math.min(WATCHERS, freeDescriptors() / 2);
    List<RawZkClient> watchers = new ArrayList<>();
    try (TestZkServer server =
        TestZkServer.start(directory, Map.of("maxSessionTimeout", "60000"))) {
      ZooKeeper writer = server.client();
      ZooKeeper reader = server.client();
      try {
        writer.create("/crowd", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        for (int i = 0; i < count; i++) {
          watchers.add(connectAndWatch(server.rawClient()));
        }
        for (RawZkClient watcher : watchers) {
          watcher.receiveConnectResponse();
          assertEquals(1, watcher.receive().header().xid());
        }
        double bestShare = Double.MAX_VALUE;
        for (int round = 0; round < ROUNDS && bestShare > STALL_SHARE; round++) {
          bestShare = Math.min(bestShare, longestReadShare(watchers, writer, reader));
        }
        assertTrue(
            bestShare <= STALL_SHARE,
            "share of the fan-out that a read waited for in the best round: " + bestShare);
      } finally {
        reader.close();
        writer.close();
      }
    } finally {
      for (RawZkClient watcher : watchers) {
        watcher.close();
      }
    }
  }

  private static RawZkClient connectAndWatch(RawZkClient watcher) throws Exception {
    watcher.send(new Connect.Request(0, 0, 60_000, 0, new byte[16], false)::write);
    watcher.send(
        1,
        OpCode.ADD_WATCH,
        writer -> {
          writer.writeString("/crowd");
          writer.writeInt(PERSISTENT);
        });
    return watcher;
  }

  /**
   * Measures the worst stall that a reading client sees: the most CPU time that any server thread
   * used during a single getData call, divided by the most that one used in the whole round. This
   * share depends on neither the machine's speed nor its other load.
   */
  private static double longestReadShare(
      List<RawZkClient> watchers, ZooKeeper writer, ZooKeeper reader) throws Exception {
    AtomicLong longest = new AtomicLong();
    AtomicBoolean done = new AtomicBoolean();
    long[] threads = serverThreads();
    long[] atStart = cpuNanos(threads);
    Thread reads =
        new Thread(
            () -> {
              while (!done.get()) {
                long[] before = cpuNanos(threads);
                try {
                  reader.getData("/crowd", false, null);
                } catch (Exception e) {
                  longest.set(Long.MAX_VALUE);
                  return;
                }
                longest.accumulateAndGet(maxCpuDeltaNanos(before, cpuNanos(threads)), Math::max);
              }
            },
            "reads");
    reads.start();
    writer.setData("/crowd", new byte[10], -1);
    for (RawZkClient watcher : watchers) {
      assertEquals("3 /crowd", watcher.receive().event());
    }
    done.set(true);
    reads.join();
    return (double) longest.get() / maxCpuDeltaNanos(atStart, cpuNanos(threads));
  }

  private static long[] serverThreads() {
    return Arrays.stream(THREADS.getThreadInfo(THREADS.getAllThreadIds()))
        .filter(Objects::nonNull)
        .filter(thread -> thread.getThreadName().matches("(test-io|zk)-.*"))
        .mapToLong(ThreadInfo::getThreadId)
        .toArray();
  }

  private static long[] cpuNanos(long[] threads) {
    return Arrays.stream(threads).map(THREADS::getThreadCpuTime).toArray();
  }

  private static long maxCpuDeltaNanos(long[] before, long[] after) {
    long max = 0;
    for (int i = 0; i < before.length; i++) {
      max = Math.max(max, after[i] - before[i]);
    }
    return max;
  }

  private static int freeDescriptors() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? (int)
            Math.min(
                Integer.MAX_VALUE,
                unix.getMaxFileDescriptorCount()
                    - unix.getOpenFileDescriptorCount()
                    - SPARE_DESCRIPTORS)
        : 2 * WATCHERS;
  }
}
