package io.castellan.server.kafka.zk.data;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The znode {@code /brokers/topics/<topic>/partitions/<n>/state}, which stores a partition's leader
 * and ISR. Its data version is the partition epoch, and every update is conditional on it.
 *
 * @param controllerEpoch the epoch of the controller that last wrote it
 * @param leader the leader's broker ID, or -1 for none
 * @param leaderEpoch increases with every leader change
 * @param isr never empty
 * @param recovering whether the leader is still recovering from an unclean election (KIP-704)
 * @param eligible the eligible leader replicas, which have left the ISR but have all records
 *     acknowledged with acks=all (KIP-966); a Castellan field that Apache Kafka ignores and drops
 *     when it writes
 */
public record PartitionStateZnode(
    int controllerEpoch,
    int leader,
    int leaderEpoch,
    List<Integer> isr,
    boolean recovering,
    List<Integer> eligible) {
  private static final String ELR_KEY = "eligible_leader_replicas";

  public PartitionStateZnode {
    isr = List.copyOf(isr);
    eligible = List.copyOf(eligible);
  }

  /** Creates a partition state with no eligible leader replicas (ELR). */
  public PartitionStateZnode(
      int controllerEpoch, int leader, int leaderEpoch, List<Integer> isr, boolean recovering) {
    this(controllerEpoch, leader, leaderEpoch, isr, recovering, List.of());
  }

  public PartitionStateZnode withIsr(List<Integer> newIsr) {
    return new PartitionStateZnode(
        controllerEpoch, leader, leaderEpoch, newIsr, recovering, eligible);
  }

  /** Returns a copy of this partition state with the given eligible leader replicas (ELR). */
  public PartitionStateZnode withEligible(List<Integer> newEligible) {
    return new PartitionStateZnode(
        controllerEpoch, leader, leaderEpoch, isr, recovering, newEligible);
  }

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

  public byte[] encode(KafkaZnodeSchemaVersions format) {
    return ZnodeJsonWriter.writeObject(
        json -> {
          json.writeNumberField("controller_epoch", controllerEpoch);
          json.writeNumberField("leader", leader);
          json.writeNumberField("version", 1);
          json.writeNumberField("leader_epoch", leaderEpoch);
          ZnodeJsonWriter.writeInts(json, "isr", isr);
          if (recovering && format.recoveryState()) {
            json.writeNumberField("leader_recovery_state", 1);
          }
          if (!eligible.isEmpty()) {
            ZnodeJsonWriter.writeInts(json, ELR_KEY, eligible);
          }
        });
  }

  public static PartitionStateZnode decode(String topic, int partition, byte @Nullable [] data) {
    ZnodeJsonObject json = ZnodeJsonObject.parse(path(topic, partition), data);
    return new PartitionStateZnode(
        json.intValue("controller_epoch"),
        json.intValue("leader"),
        json.intValue("leader_epoch"),
        json.ints("isr"),
        json.intOr("leader_recovery_state", 0) == 1,
        json.has(ELR_KEY) ? json.ints(ELR_KEY) : List.of());
  }
}
