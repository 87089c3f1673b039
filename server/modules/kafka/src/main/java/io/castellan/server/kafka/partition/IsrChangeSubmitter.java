package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.replication.core.IsrChange;
import java.util.function.Consumer;

/**
 * Commits a leader's ISR changes to the partition state, so that the controller uses the new ISR in
 * leader elections. Thread-safe; one thread's requests for a partition are sent in order.
 */
@FunctionalInterface
public interface IsrChangeSubmitter {
  /**
   * Submits an ISR change.
   *
   * @param topicId the topic id, or {@link Uuid#ZERO} if the topic has none
   * @param change the change, which is committed only if its leader epoch and partition epoch are
   *     still current
   * @param callback called once, on any thread, within the request timeout; the leader has one
   *     change in flight at a time and retries one whose outcome is unknown
   */
  void submit(
      TopicPartition topicPartition,
      Uuid topicId,
      IsrChange change,
      Consumer<AlterPartitionResult> callback);
}
