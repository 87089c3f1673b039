package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.metadata.BrokerImage;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntBiFunction;

/**
 * The config and callbacks of the controller state machine.
 *
 * @param epoch the controller epoch
 * @param assignTopicIds whether topics get IDs
 * @param deleteTopicEnabled {@code delete.topic.enable}
 * @param uncleanElectionEnabled whether a topic allows unclean leader election
 * @param minIsr the smallest {@code min.insync.replicas} that any of the given brokers would apply
 *     as leader of the topic
 * @param newTopicId generates a topic ID
 */
public record ControllerConfig(
    int brokerId,
    int epoch,
    boolean assignTopicIds,
    boolean deleteTopicEnabled,
    Predicate<String> uncleanElectionEnabled,
    ToIntBiFunction<String, List<BrokerImage>> minIsr,
    Supplier<Uuid> newTopicId) {}
