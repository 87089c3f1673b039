package io.castellan.server.kafka.metadata;

import io.castellan.kafka.protocol.Uuid;
import java.util.List;

/**
 * The part of a partition's state that only the metadata log gives to every broker.
 *
 * @param adding the replicas that a reassignment is adding
 * @param removing the replicas that a reassignment is removing
 * @param recovering whether the leader is still recovering from an unclean election (KIP-704)
 * @param directories the log directory of each replica (KIP-858); empty if none was ever recorded
 * @param eligible the eligible leader replicas (KIP-966)
 * @param lastKnownEligible the last leader of a partition whose ISR is empty
 */
public record ReplicaDetails(
    List<Integer> adding,
    List<Integer> removing,
    boolean recovering,
    List<Uuid> directories,
    List<Integer> eligible,
    List<Integer> lastKnownEligible) {
  /** The details of every partition in ZooKeeper mode. */
  public static final ReplicaDetails NONE =
      new ReplicaDetails(List.of(), List.of(), false, List.of(), List.of(), List.of());

  public ReplicaDetails {
    adding = List.copyOf(adding);
    removing = List.copyOf(removing);
    directories = List.copyOf(directories);
    eligible = List.copyOf(eligible);
    lastKnownEligible = List.copyOf(lastKnownEligible);
  }
}
