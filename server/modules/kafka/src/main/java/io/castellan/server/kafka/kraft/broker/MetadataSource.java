package io.castellan.server.kafka.kraft.broker;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafka.kraft.client.ControllerFinder;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.membership.QuorumVoters;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricRegistry;
import java.util.concurrent.CompletableFuture;

/** What a broker uses of its node, which follows the metadata log. Thread-safe. */
public interface MetadataSource {
  /** Returns the newest committed state. */
  MetadataImage image();

  /** Returns when the last record of {@link #image} was appended. It changes after the image. */
  long timestampMs();

  /** Returns whether one of the latest records that this node has replayed removed a topic. */
  boolean wasDeleted(Uuid topicId);

  /** Returns a future that completes when the state has first reached the high watermark. */
  CompletableFuture<Void> caughtUp();

  /**
   * Sets what is run, on the node's lane, after the image and after the quorum's leader has
   * changed.
   */
  void subscribe(Runnable onImage, Runnable onLeaderChange);

  /** Returns the lane that writes the metadata log. */
  Lane lane();

  ControllerFinder controllers();

  PreviousRun previousRun();

  ConfigStore.NodeCheck configCheck();

  /** Returns the finalized features with {@code kraft.version}, which the quorum itself keeps. */
  FinalizedFeatures features();

  boolean isActiveController();

  /** Finds out whether the quorum keeps its majority without this node. */
  CompletableFuture<StopVerdict> canStop();

  QuorumVoters voters();

  PartitionReplicationStats replicationStats();

  void declareMetrics(MetricRegistry registry);
}
