package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.metadata.PartitionState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The znode {@code /brokers/topics/<topic>/partitions/<n>/state}, which stores a partition's leader
 * and ISR. Its data version is the partition epoch, and every update is conditional on it.
 */
public final class PartitionStateZnode {
  /** A Castellan field that Apache Kafka ignores, and drops when it writes. */
  private static final String ELR_KEY = "eligible_leader_replicas";

  private PartitionStateZnode() {}

  /** Returns the path of a topic's {@code partitions} znode. */
  public static String partitionsPath(String topic) {
    return TopicZnode.path(topic) + "/partitions";
  }

  /**
   * Returns the path of a partition's znode, which is the parent of the partition's {@code state}
   * znode.
   */
  public static String partitionPath(String topic, int partition) {
    return partitionsPath(topic) + "/" + partition;
  }

  /** Returns the path of a partition's state znode. */
  public static String path(String topic, int partition) {
    return TopicZnode.PARENT + "/" + topic + "/partitions/" + partition + "/state";
  }

  public static byte[] encode(PartitionState state, KafkaZnodeSchemaVersions format) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("controller_epoch", state.controllerEpoch());
      json.writeNumberField("leader", state.leader());
      json.writeNumberField("version", 1);
      json.writeNumberField("leader_epoch", state.leaderEpoch());
      ZnodeJsonWriter.writeInts(json, "isr", state.isr());
      if (state.recovering() && format.recoveryState()) {
        json.writeNumberField("leader_recovery_state", 1);
      }
      if (!state.eligible().isEmpty()) {
        ZnodeJsonWriter.writeInts(json, ELR_KEY, state.eligible());
      }
    });
  }

  public static PartitionState decode(String topic, int partition, byte @Nullable [] data) {
    ZnodeJsonObject json = ZnodeJsonObject.parse(path(topic, partition), data);
    return new PartitionState(
        json.intValue("controller_epoch"),
        json.intValue("leader"),
        json.intValue("leader_epoch"),
        json.ints("isr"),
        json.intOr("leader_recovery_state", 0) == 1,
        json.has(ELR_KEY) ? json.ints(ELR_KEY) : List.of());
  }
}
