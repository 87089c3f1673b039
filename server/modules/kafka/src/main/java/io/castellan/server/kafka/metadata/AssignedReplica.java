package io.castellan.server.kafka.metadata;

import io.castellan.kafka.protocol.Uuid;
import java.util.List;

/**
 * What the metadata says of one of a broker's replicas before that broker registers.
 *
 * @param isInSync whether it is in the ISR, or an eligible leader replica
 * @param isLastInSync whether no other replica is known to have all committed records
 * @param registeredPeers the other brokers that have such a replica, and are registered, unfenced
 *     and not in doubt after a loss. One that has crashed is among them until its session ends.
 */
public record AssignedReplica(
    Uuid topicId,
    int replicaCount,
    boolean isLeader,
    boolean isInSync,
    boolean isLastInSync,
    List<BrokerImage> registeredPeers) {}
