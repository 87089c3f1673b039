package io.castellan.server.kafka.tier.layout;

/** The parts of the {@code .indexes} object, in the order in which they are written. */
enum IndexType {
  OFFSET("offset"),
  TIMESTAMP("timestamp"),
  PRODUCER_SNAPSHOT("producerSnapshot"),
  LEADER_EPOCH("leaderEpoch"),
  TRANSACTION("transaction");

  /** The name in the manifest. */
  final String field;

  IndexType(String field) {
    this.field = field;
  }
}
