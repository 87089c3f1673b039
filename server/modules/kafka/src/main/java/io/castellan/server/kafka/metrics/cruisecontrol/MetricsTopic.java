package io.castellan.server.kafka.metrics.cruisecontrol;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.kafkaclient.MetadataCalls;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and writes Cruise Control's metrics topic as a client, with the reporter's own login. Its
 * calls block, and throw {@link ClusterException}. Owned by one thread, but any may close it.
 */
final class MetricsTopic implements AutoCloseable {
  private static final int TIMEOUT_MS = 10_000;

  private static final Logger log = LoggerFactory.getLogger(MetricsTopic.class);
  private static final int RECORD_OVERHEAD_BYTES = 12;

  /** The failures that took time, and that a leader's other partitions would repeat. */
  private static final Set<ErrorCode> SILENCE =
      Set.of(
          ErrorCode.NETWORK_EXCEPTION,
          ErrorCode.REQUEST_TIMED_OUT,
          ErrorCode.SASL_AUTHENTICATION_FAILED);

  private final CruiseControlSettings settings;
  private final String name;
  private final ClusterClient cluster;
  private boolean missing;

  MetricsTopic(CruiseControlSettings settings, ClusterClient cluster) {
    this.settings = settings;
    this.name = settings.topic();
    this.cluster = cluster;
  }

  /** Creates the topic, or gives an existing one the retention and the partitions. */
  void create(CruiseControlSettings.Creation wanted) {
    Map<String, String> configs = new TreeMap<>();
    configs.put("retention.ms", Long.toString(wanted.retentionMs()));
    configs.put("cleanup.policy", "delete");
    int partitions = describe(false).partitions().size();
    if (partitions > 0) {
      List<ConfigEdit> edits = new ArrayList<>();
      configs.forEach((key, value) -> edits.add(new ConfigEdit(key, value)));
      cluster
          .sendToController(ConfigCalls.alter(ConfigTarget.topic(name), edits))
          .check("change its config");
      if (partitions < wanted.partitions()) {
        cluster
            .sendToController(TopicAdminCalls.grow(name, wanted.partitions(), TIMEOUT_MS / 2))
            .ignoring(ErrorCode.INVALID_PARTITIONS) // Another broker's reporter was first.
            .check("add partitions");
      }
      return;
    }
    if (wanted.minIsr() > 0) {
      configs.put("min.insync.replicas", Integer.toString(wanted.minIsr()));
    }
    if (wanted.replicas() > 0 && wanted.minIsr() > wanted.replicas()) {
      throw new ClusterException(
          ErrorCode.INVALID_CONFIG, "Its min.insync.replicas exceeds its replication.factor.");
    }
    var topic = new TopicDraft(name, wanted.partitions(), wanted.replicas(), configs);
    AdminError error =
        AdminError.first(
            cluster.sendToController(TopicAdminCalls.create(List.of(topic), TIMEOUT_MS / 2)));
    if (!error.is(ErrorCode.TOPIC_ALREADY_EXISTS)) {
      error.check("create it");
      log.info("Created Cruise Control's metrics topic topic={}", name);
    }
  }

  /**
   * Writes metrics to the partitions that a Java producer would choose. A partition that fails does
   * not hold back the others.
   *
   * @param unsent the metrics; those that were written are removed
   * @param mayCreate whether a missing topic is left to {@code auto.create.topics.enable}
   */
  void write(List<RawMetric> unsent, boolean mayCreate) {
    Metadata.Response.Topic topic = describe(mayCreate);
    missing = topic.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code();
    ClusterException.check(topic.errorCode(), null, "describe the topic");
    Map<Integer, List<RawMetric>> byPartition = new HashMap<>();
    for (RawMetric metric : unsent) {
      int partition = KeyPartitioner.partitionOf(metric.key(), topic.partitions().size());
      byPartition.computeIfAbsent(partition, key -> new ArrayList<>()).add(metric);
    }
    unsent.clear();
    ClusterException failure = null;
    Set<Integer> silentLeaders = new HashSet<>();
    for (Metadata.Response.Partition partition : topic.partitions()) {
      List<RawMetric> rest = byPartition.getOrDefault(partition.partitionIndex(), List.of());
      try {
        // Each partition of a leader that does not respond would wait for the timeout.
        while (!rest.isEmpty() && !silentLeaders.contains(partition.leaderId())) {
          rest = rest.subList(writeBatch(partition, rest), rest.size());
        }
      } catch (ClusterException e) {
        failure = e;
        if (SILENCE.contains(e.error())) {
          silentLeaders.add(partition.leaderId());
        }
      }
      unsent.addAll(rest);
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Returns whether the last write that reached a broker found no topic. */
  boolean wasMissing() {
    return missing;
  }

  /** Writes the first metrics that fit into a batch, and returns their number. */
  private int writeBatch(Metadata.Response.Partition partition, List<RawMetric> metrics) {
    int index = partition.partitionIndex();
    if (partition.leaderId() < 0) {
      throw ClusterException.unavailable("Partition " + index + " has no leader.");
    }
    ByteBuf batch = Unpooled.buffer();
    RecordBatchBuilder builder = new RecordBatchBuilder(batch).compression(settings.compression());
    int count = 0;
    long bytes = 0;
    do {
      RawMetric metric = metrics.get(count++);
      byte[] key = metric.key();
      byte[] value = metric.encode();
      builder.append(metric.timeMs(), key, value, List.of());
      bytes += key.length + value.length + RECORD_OVERHEAD_BYTES;
    } while (count < metrics.size() && bytes < settings.batchBytes());
    builder.finish();
    var result =
        cluster.send(partition.leaderId(), TopicCalls.produce(name, index, batch, TIMEOUT_MS / 2));
    ClusterException.check(result.errorCode(), result.errorMessage(), "write partition " + index);
    return count;
  }

  private Metadata.Response.Topic describe(boolean mayCreate) {
    Metadata.Response.Topic topic = cluster.metadata(List.of(name)).topics().get(0);
    return mayCreate && topic.partitions().isEmpty()
        ? cluster.sendToAnyBroker(MetadataCalls.topics(List.of(name), true)).topics().get(0)
        : topic;
  }

  /** Fails the call in flight, and all later ones. */
  @Override
  public void close() {
    cluster.close();
  }
}
