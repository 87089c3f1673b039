package io.castellan.server.balance;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.health.QuorumView;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.MetadataCalls;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the KRaft quorum's leader knows of the other nodes. */
public final class QuorumProbe {
  private static final long STALE_MS = 5_000;

  private QuorumProbe() {}

  /** Returns the voters, or null in ZooKeeper mode. */
  static @Nullable Set<Integer> voters(ClusterClient client) {
    var quorum = describe(client);
    return quorum == null ? null : Set.copyOf(quorum.voters());
  }

  /**
   * A broker whose metadata disk is full stays live with outdated metadata. If there is one, the
   * client turns to another.
   */
  public static void avoidStaleBrokers(ClusterClient client) {
    QuorumView quorum;
    try {
      quorum = describe(client);
    } catch (ClusterException e) {
      return; // The next request meets the same failure, if it matters.
    }
    if (quorum != null) {
      List<Integer> current = quorum.caughtUp(STALE_MS);
      List<Integer> live = client.liveBrokers();
      if (!current.containsAll(live)) {
        live.stream().filter(current::contains).findFirst().ifPresent(client::prefer);
      }
    }
  }

  private static @Nullable QuorumView describe(ClusterClient client) {
    try {
      var response = client.sendToAnyBroker(MetadataCalls.quorum());
      ClusterException.check(response.errorCode(), null, "describe the KRaft quorum");
      var quorum = response.topics().get(0).partitions().get(0);
      ClusterException.check(quorum.errorCode(), null, "describe the KRaft quorum");
      return new QuorumView(quorum);
    } catch (ClusterException e) {
      if (e.error() == ErrorCode.UNSUPPORTED_VERSION) {
        return null;
      }
      throw e;
    }
  }
}
