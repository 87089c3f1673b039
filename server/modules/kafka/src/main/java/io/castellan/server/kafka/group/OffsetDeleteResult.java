package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.Map;

/**
 * The result of an OffsetDelete request: a top-level error, or an error code for each partition.
 */
public record OffsetDeleteResult(ErrorCode error, Map<TopicPartition, ErrorCode> partitions) {}
