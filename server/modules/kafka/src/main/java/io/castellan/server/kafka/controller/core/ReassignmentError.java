package io.castellan.server.kafka.controller.core;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * The reason why a reassignment is rejected. Messages follow Apache Kafka's wording, because tools
 * print them.
 */
public record ReassignmentError(ErrorCode error, String message) {}
