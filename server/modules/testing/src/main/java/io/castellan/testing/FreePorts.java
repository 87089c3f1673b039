package io.castellan.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates loopback ports for servers that must know theirs before they start. A port belongs to
 * its JVM until that ends, however many test JVMs and builds run on the machine.
 *
 * <p>The ports lie below Linux's ephemeral range (32768 and up), so that a client socket cannot
 * take one before its server binds it or while a killed server is down.
 */
public final class FreePorts {
  private static final int FIRST = 12_000;
  private static final int LIMIT = 32_000;
  private static final MachineLocks RESERVED = new MachineLocks("ports");

  private FreePorts() {}

  /** Returns an unused port. */
  public static int free() {
    return offset(0);
  }

  /** Returns a number that gives an unused port when it is added to any of {@code ports}. */
  public static int offset(int... ports) {
    IntSummaryStatistics range = Arrays.stream(ports).summaryStatistics();
    for (int attempt = 0; attempt < 1_000; attempt++) {
      int offset =
          ThreadLocalRandom.current().nextInt(FIRST - range.getMin(), LIMIT - range.getMax());
      if (Arrays.stream(ports)
          .map(port -> port + offset)
          .allMatch(port -> RESERVED.tryLock(port) && isFree(port))) {
        return offset;
      }
    }
    throw new IllegalStateException("Not enough free ports between " + FIRST + " and " + LIMIT);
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
