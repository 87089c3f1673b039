package io.castellan.server.copy.backup;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.copy.BatchSource;
import io.castellan.server.copy.ClusterLogs;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.backup.BackupSource.Bound;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.TopicCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A running cluster as the source of a backup. */
final class ClusterBackupSource implements BackupSource {
  private static final long PAUSE_MS = 200;

  private final ClusterClient client;
  private final ClusterLogs logs;
  private final BatchSource batches;
  private final ExtrasCollector extras;

  ClusterBackupSource(ClusterClient client, BatchSource batches, ExtrasCollector extras) {
    this.client = client;
    this.logs = new ClusterLogs(client, "source");
    this.batches = batches;
    this.extras = extras;
  }

  @Override
  public Map<PartitionId, SourceLog> open(
      Map<PartitionId, Long> copyEnds, PartitionFailures failures) throws IOException {
    return batches.open(copyEnds, failures);
  }

  @Override
  public Map<PartitionId, Chunk> read(
      Map<PartitionId, OffsetRange> wanted, PartitionFailures failures)
      throws IOException, InterruptedException {
    return batches.read(wanted, failures);
  }

  @Override
  public Map<PartitionId, Long> offsets(
      Collection<PartitionId> ids, Bound bound, PartitionFailures failures) {
    return logs.offsets(
        logs.locate(ids, failures),
        bound == Bound.START ? TopicCalls.EARLIEST : TopicCalls.LATEST,
        bound == Bound.LAST_STABLE,
        failures);
  }

  @Override
  public void readState() throws InterruptedException {
    extras.readState(client);
  }

  @Override
  public Map<String, TopicSpec> listTopics() {
    return listTopics(client);
  }

  static Map<String, TopicSpec> listTopics(ClusterClient client) {
    Metadata.Response metadata = client.allMetadata();
    Map<String, TopicSpec> topics = new TreeMap<>();
    for (var topic : metadata.topics()) {
      topics.put(String.valueOf(topic.name()), specOf(metadata, topic));
    }
    return topics;
  }

  private static TopicSpec specOf(Metadata.Response metadata, Metadata.Response.Topic topic) {
    return new TopicSpec(
        TopicSpec.originOf(metadata.clusterId(), String.valueOf(topic.name()), topic.topicId()),
        topic.partitions().size(),
        0,
        Map.of());
  }

  @Override
  public ClusterTopics describe(Set<String> names) {
    return ClusterTopics.describe(client, names::contains);
  }

  /** Asks every broker, because one that has just started or is cut off may know too little. */
  @Override
  public Set<String> deleted(Map<String, TopicSpec> topics) {
    if (topics.isEmpty()) {
      return Set.of();
    }
    var call = MetadataCalls.topics(topics.keySet(), false);
    Collection<Metadata.Response> views =
        client
            .sendToEach(
                client.liveBrokers().stream().collect(Collectors.toMap(id -> id, id -> call)),
                false,
                unreachable -> {})
            .values();
    Set<String> deleted = new TreeSet<>(views.isEmpty() ? Set.of() : topics.keySet());
    for (Metadata.Response view : views) {
      for (var topic : view.topics()) {
        TopicSpec known = topics.get(topic.name());
        // Any other error, such as a denial, says nothing about the topic.
        boolean isGone =
            topic.errorCode() == ErrorCode.NONE.code()
                ? known != null && !known.hasOrigin(specOf(view, topic).origin())
                : topic.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code();
        if (!isGone) {
          deleted.remove(topic.name());
        }
      }
    }
    return deleted;
  }

  @Override
  public void pause() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
  }
}
