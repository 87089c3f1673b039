package io.castellan.server.ensemble;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.QuorumVoter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The cluster id and related values that identify the cluster to which a node belongs. A value that
 * the node does not know yet is an empty string.
 *
 * @param metadataId see {@code KraftMetaProperties.metadataId}
 * @param voterIds the node ids of the voters, from which the ZooKeeper server ids are derived;
 *     empty on a broker-only node
 */
public record EnsembleIdentity(String clusterId, String metadataId, String voterIds) {
  static EnsembleIdentity of(KraftConfig config) {
    return new EnsembleIdentity(
        Objects.requireNonNullElse(config.clusterId(), ""),
        Objects.requireNonNullElse(config.directories().metadataId(), ""),
        config.node().isController() ? QuorumVoter.ids(config.voters()).toString() : "");
  }

  /**
   * Returns the reason why a node does not belong to this controller's cluster, or null if no
   * mismatch is found.
   */
  @Nullable String conflictWith(EnsembleIdentity node) {
    if (differ(clusterId, node.clusterId)) {
      return foreignId(node.clusterId, clusterId);
    }
    if (differ(metadataId, node.metadataId)) {
      return "the node's data belongs to another cluster with the same id, as happens if the"
          + " controllers have lost their metadata and created it again. Restore the controllers'"
          + " directories. To join without this node's records, move its directories away";
    }
    if (differ(voterIds, node.voterIds)) {
      return "the node has the voters %s, but the controller has %s. Use the same controller.quorum.voters on all nodes"
          .formatted(node.voterIds, voterIds);
    }
    return null;
  }

  public static String foreignId(String ofNode, String ofController) {
    return "the node has the cluster id %s, but the controller has %s. Use the same CLUSTER_ID, or the same id in kafka-storage.sh format, for all nodes"
        .formatted(ofNode, ofController);
  }

  private static boolean differ(String first, String second) {
    return !first.isEmpty() && !second.isEmpty() && !first.equals(second);
  }
}
