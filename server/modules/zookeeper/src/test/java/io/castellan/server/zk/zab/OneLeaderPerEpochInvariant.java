package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;

/** Invariant: at most one leader is ever established in an epoch. */
final class OneLeaderPerEpochInvariant {
  private final Map<Long, Long> leaders = new HashMap<>();

  void onEstablished(long server, long epoch) {
    Long other = leaders.putIfAbsent(epoch, server);
    assertTrue(
        other == null || other == server,
        () -> "epoch " + epoch + " has two leaders: " + other + " and " + server);
  }

  int epochCount() {
    return leaders.size();
  }
}
