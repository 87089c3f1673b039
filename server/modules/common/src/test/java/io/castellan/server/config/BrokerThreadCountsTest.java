package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the thread counts that the machine and the config keys give. */
class BrokerThreadCountsTest {
  private static final Map<String, String> SAMPLE =
      Map.of("num.network.threads", "3", "num.io.threads", "8");

  private static Settings settings(Map<String, String> entries) {
    Map<String, String> all = new HashMap<>(entries);
    all.put("zookeeper.connect", "localhost:2181");
    return BrokerConfig.of(all).settings();
  }

  @Test
  void defaultsFollowCoresAndDirectories() {
    assertEquals(new BrokerThreadCounts(2, 2, 1, 2), BrokerThreadCounts.of(settings(Map.of()), 2));
    assertEquals(
        new BrokerThreadCounts(32, 32, 16, 16), BrokerThreadCounts.of(settings(Map.of()), 64));
    Settings threeDirs = settings(Map.of("log.dirs", "/a,/b,/c"));
    assertEquals(new BrokerThreadCounts(1, 2, 1, 2), BrokerThreadCounts.of(threeDirs, 2));
    assertEquals(new BrokerThreadCounts(11, 11, 16, 16), BrokerThreadCounts.of(threeDirs, 64));
  }

  @Test
  void valuesOfApacheSampleConfigChangeNothing() {
    for (int cores : new int[] {1, 2, 64}) {
      assertEquals(
          BrokerThreadCounts.of(settings(Map.of()), cores),
          BrokerThreadCounts.of(settings(SAMPLE), cores));
      assertEquals(Math.max(1, cores - 1), SocketLimits.eventLoops(settings(SAMPLE), null, cores));
    }
  }

  @Test
  void apacheKeysNeverLowerThreadCounts() {
    for (String threads : List.of("1", "2", "4", "7", "12")) {
      Settings low = settings(Map.of("num.network.threads", threads, "num.io.threads", threads));
      assertEquals(new BrokerThreadCounts(32, 32, 16, 16), BrokerThreadCounts.of(low, 64));
      assertEquals(63, SocketLimits.eventLoops(low, null, 64));
    }
  }

  @Test
  void valuesBelowApacheDefaultsChangeNothingOnSmallMachines() {
    Settings low = settings(Map.of("num.network.threads", "2", "num.io.threads", "7"));
    assertEquals(1, SocketLimits.eventLoops(low, null, 2));
    assertEquals(4, BrokerThreadCounts.of(low, 8).storageLanesPerDir());
  }

  @Test
  void highApacheKeysRaiseThreadCountsUpToTheNumberOfCores() {
    Settings tuned =
        settings(
            Map.of(
                "num.network.threads",
                "96",
                "num.io.threads",
                "48",
                "group.coordinator.threads",
                "6"));
    assertEquals(new BrokerThreadCounts(48, 32, 6, 16), BrokerThreadCounts.of(tuned, 64));
    assertEquals(64, SocketLimits.eventLoops(tuned, null, 64));
    assertEquals(new BrokerThreadCounts(2, 2, 2, 2), BrokerThreadCounts.of(tuned, 2));
    assertEquals(2, SocketLimits.eventLoops(tuned, null, 2));
  }

  @Test
  void castellanKeysAreExactAndTheSystemPropertyWins() {
    Settings exact =
        settings(
            Map.of(
                "num.io.threads",
                "4",
                "castellan.storage.threads.per.data.dir",
                "8",
                "castellan.read.threads.per.data.dir",
                "5",
                "castellan.network.threads",
                "3"));
    assertEquals(new BrokerThreadCounts(8, 5, 1, 2), BrokerThreadCounts.of(exact, 2));
    assertEquals(3, SocketLimits.eventLoops(exact, null, 2));
    assertEquals(8, BrokerThreadCounts.of(exact, 64).storageLanesPerDir());
    assertEquals(3, SocketLimits.eventLoops(exact, null, 64));
    assertEquals(7, SocketLimits.eventLoops(exact, "7", 2));
  }
}
