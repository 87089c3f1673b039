package io.castellan.compat.harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates free ports on 127.0.0.1, each at most once.
 *
 * <p>Ports are chosen below Linux's ephemeral range (32768 and up), so that a client socket cannot
 * take one before its server binds it or while a killed server is down. The two parallel test JVMs
 * use separate ranges.
 */
public final class PortAllocator {
  private static final int RANGE = 10_000;
  private static final int FIRST = 12_000 + RANGE * (Integer.getInteger("castellan.fork", 1) % 2);
  private static final int LAST = FIRST + RANGE;
  private static final Set<Integer> ALLOCATED = ConcurrentHashMap.newKeySet();

  private PortAllocator() {}

  /** Returns an unused port. */
  public static int free() {
    for (int attempt = 0; attempt < 1_000; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST, LAST);
      if (ALLOCATED.add(port) && isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("No free port between " + FIRST + " and " + LAST);
  }

  /** Returns an offset that, added to each of the given ports, yields unused ports. */
  public static int offset(int... ports) {
    IntSummaryStatistics range = Arrays.stream(ports).summaryStatistics();
    for (int attempt = 0; attempt < 1_000; attempt++) {
      int offset =
          ThreadLocalRandom.current().nextInt(FIRST - range.getMin(), LAST - range.getMax());
      if (Arrays.stream(ports)
          .map(port -> port + offset)
          .allMatch(port -> ALLOCATED.add(port) && isFree(port))) {
        return offset;
      }
    }
    throw new IllegalStateException("Not enough free ports between " + FIRST + " and " + LAST);
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException inUse) {
      return false;
    }
  }
}
