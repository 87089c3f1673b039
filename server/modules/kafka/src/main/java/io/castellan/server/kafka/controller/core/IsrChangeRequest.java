package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.common.TopicPartition;
import java.util.List;

/**
 * A leader's request to change the ISR of one partition, as sent in AlterPartition (KIP-497).
 *
 * @param leader the requesting broker
 * @param isr the proposed ISR
 * @param brokerEpochs the broker epoch that each proposed member fetched with (KIP-903), or -1 if
 *     unknown; empty if the leader sends none
 * @param partitionEpoch the version of the state that the request is based on
 * @param recovering whether the leader is still recovering from an unclean election
 * @param needsEpochBumpOnFailure whether the leader stops changing its ISR after a rejection until
 *     it gets a new leader epoch, as Apache Kafka did before 3.3
 */
public record IsrChangeRequest(
    TopicPartition topicPartition,
    int leader,
    List<Integer> isr,
    List<Long> brokerEpochs,
    int leaderEpoch,
    int partitionEpoch,
    boolean recovering,
    boolean needsEpochBumpOnFailure) {
  public IsrChangeRequest {
    isr = List.copyOf(isr);
    brokerEpochs = List.copyOf(brokerEpochs);
  }
}
