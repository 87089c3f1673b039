package io.castellan.server.kafka.metadata;

import java.util.List;

/**
 * A partition's leader and ISR, as the controller decides and stores them.
 *
 * @param controllerEpoch the epoch of the controller that last wrote it
 * @param leader the leader's broker ID, or -1 for none
 * @param leaderEpoch increases with every leader change
 * @param isr never empty
 * @param recovering whether the leader is still recovering from an unclean election (KIP-704)
 * @param eligible the eligible leader replicas, which have left the ISR but have all records
 *     acknowledged with acks=all (KIP-966)
 */
public record PartitionState(
    int controllerEpoch,
    int leader,
    int leaderEpoch,
    List<Integer> isr,
    boolean recovering,
    List<Integer> eligible) {
  public PartitionState {
    isr = List.copyOf(isr);
    eligible = List.copyOf(eligible);
  }

  /** Creates a partition state with no eligible leader replicas (ELR). */
  public PartitionState(
      int controllerEpoch, int leader, int leaderEpoch, List<Integer> isr, boolean recovering) {
    this(controllerEpoch, leader, leaderEpoch, isr, recovering, List.of());
  }

  public PartitionState withIsr(List<Integer> newIsr) {
    return new PartitionState(controllerEpoch, leader, leaderEpoch, newIsr, recovering, eligible);
  }

  /** Returns a copy of this partition state with the given eligible leader replicas (ELR). */
  public PartitionState withEligible(List<Integer> newEligible) {
    return new PartitionState(controllerEpoch, leader, leaderEpoch, isr, recovering, newEligible);
  }
}
