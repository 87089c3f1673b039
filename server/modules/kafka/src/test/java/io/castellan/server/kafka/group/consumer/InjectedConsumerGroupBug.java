package io.castellan.server.kafka.group.consumer;

/**
 * A deliberate bug that lets a partition have two owners, used to verify that the simulation
 * detects it.
 */
enum InjectedConsumerGroupBug {
  /** No bug is injected. */
  NONE,
  /** Injected bug: responses are sent before their records are committed. */
  RESPOND_BEFORE_COMMIT,
  /** Injected bug: partitions pending revocation are not stored in the log. */
  DROP_PENDING_REVOCATIONS,
  /** Injected bug: members acknowledge a revocation but keep consuming. */
  CONSUME_AFTER_REVOCATION
}
