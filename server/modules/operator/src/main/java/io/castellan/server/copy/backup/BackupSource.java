package io.castellan.server.copy.backup;

import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/** The cluster that a backup reads. A method that needs a broker may throw a ClusterException. */
interface BackupSource extends BatchSource {
  /** An offset that each partition has. */
  enum Bound {
    START,
    LAST_STABLE,
    HIGH_WATERMARK
  }

  /** Each partition is returned or has failed. */
  Map<PartitionId, Long> offsets(
      Collection<PartitionId> ids, Bound bound, PartitionFailures failures);

  /** Reads and keeps the groups' offsets, and what else belongs to a cut but is no record. */
  void readState() throws IOException, InterruptedException;

  /** Returns all topics that the user may see, the internal ones too, without their configs. */
  Map<String, TopicSpec> listTopics();

  ClusterTopics describe(Set<String> names);

  /** Returns those of the topics that no broker has any more, or only under another id. */
  Set<String> deleted(Map<String, TopicSpec> topics);

  /** Waits for a moment, before the caller asks again. */
  void pause() throws InterruptedException;
}
