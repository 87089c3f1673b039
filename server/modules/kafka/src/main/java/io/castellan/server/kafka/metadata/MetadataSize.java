package io.castellan.server.kafka.metadata;

import io.castellan.server.heap.HeapSize;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that the topics and configs of the cluster take on a broker. Owned by one
 * lane.
 *
 * <p>Every broker counts as many logs as the fullest one hosts. The broker that admits a topic thus
 * decides for all brokers with a heap like its own.
 */
public final class MetadataSize {
  /** A topic in the image, the controller and the metrics. */
  private static final int TOPIC_BYTES = 2000;

  /** A partition in the image and the controller. */
  private static final int PARTITION_BYTES = 800;

  /** A replica in the lists of its partition. */
  private static final int REPLICA_BYTES = 48;

  /** A hosted replica with one segment. */
  private static final int LOG_BYTES = 5800;

  /** The copies of the topic name in the paths of a log. */
  private static final int NAMES_PER_LOG = 12;

  /** A config is also held in parsed form. */
  private static final int CONFIG_COPIES = 2;

  private final Map<Integer, Long> logBytesByBroker = new HashMap<>();
  private long sharedBytes;
  private long configBytes;

  /** Returns the size of a new topic or, for {@code isNew} false, of more partitions. */
  public static long ofPartitions(String topic, boolean isNew, Collection<List<Integer>> replicas) {
    MetadataSize size = new MetadataSize();
    replicas.forEach(brokers -> size.addPartition(topic, brokers, 1));
    return size.topicBytes() + (isNew ? ofTopic(topic) : 0);
  }

  /** Returns the size of an entity's config. */
  public static long ofConfig(String entity, Map<String, String> config) {
    return config.isEmpty() ? 0 : CONFIG_COPIES * (HeapSize.ofString(entity) + HeapSize.of(config));
  }

  public static long growth(String entity, Map<String, String> before, Map<String, String> after) {
    return ofConfig(entity, after) - ofConfig(entity, before);
  }

  /** Returns the size of a hosted replica. */
  public static long ofLog(String topic) {
    return LOG_BYTES + (long) NAMES_PER_LOG * topic.length();
  }

  private static long ofTopic(String topic) {
    return TOPIC_BYTES + HeapSize.ofListedName(topic);
  }

  public long topicBytes() {
    return sharedBytes
        + (logBytesByBroker.isEmpty() ? 0 : Collections.max(logBytesByBroker.values()));
  }

  public long configBytes() {
    return configBytes;
  }

  /** Counts the changes that {@code delta} makes to {@code before}. */
  public void apply(ClusterImage before, ClusterMetadataDelta delta) {
    delta.removedTopics().forEach(name -> addTopic(before.topic(name), -1));
    delta.topics().forEach((name, topic) -> replaceTopic(before.topic(name), topic));
    replaceConfigs(delta.topicConfigs(), before::topicConfig);
    replaceConfigs(delta.brokerConfigs(), before::brokerConfig);
    replaceConfigs(delta.userConfigs(), name -> before.userConfigs().getOrDefault(name, Map.of()));
    replaceConfigs(delta.entityConfigs(), before::config);
  }

  private void replaceTopic(@Nullable TopicImage before, TopicImage after) {
    // Most changes are of leaders and ISRs.
    if (before == null || !haveSameReplicas(before.partitions(), after.partitions())) {
      addTopic(before, -1);
      addTopic(after, 1);
    }
  }

  private static boolean haveSameReplicas(List<PartitionImage> before, List<PartitionImage> after) {
    boolean same = before.size() == after.size();
    for (int i = 0; same && i < before.size(); i++) {
      same = before.get(i).replicas().equals(after.get(i).replicas());
    }
    return same;
  }

  private void addTopic(@Nullable TopicImage topic, int sign) {
    if (topic != null) {
      sharedBytes += sign * ofTopic(topic.name());
      topic
          .partitions()
          .forEach(partition -> addPartition(topic.name(), partition.replicas(), sign));
    }
  }

  private void addPartition(String topic, List<Integer> brokers, int sign) {
    sharedBytes += sign * (PARTITION_BYTES + (long) REPLICA_BYTES * brokers.size());
    for (Integer broker : brokers) {
      if (logBytesByBroker.merge(broker, sign * ofLog(topic), Long::sum) == 0) {
        logBytesByBroker.remove(broker);
      }
    }
  }

  private <K> void replaceConfigs(
      Map<K, Map<String, String>> changed, Function<K, Map<String, String>> before) {
    changed.forEach(
        (key, config) -> configBytes += growth(key.toString(), before.apply(key), config));
  }
}
