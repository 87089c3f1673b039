package io.castellan.server.kafka.group.consumer;

/**
 * A deliberate bug that lets a partition have two owners, used to verify that the simulation
 * detects it.
 */
enum GroupMutation {
  /** No bug is injected. */
  NONE,
  /** Responses are sent before their records are committed. */
  TELLS_BEFORE_IT_STANDS,
  /** Partitions pending revocation are not stored in the log. */
  FORGETS_WHAT_IS_GIVEN_UP,
  /** Members acknowledge a revocation but keep consuming. */
  CLAIMS_TO_HAVE_STOPPED
}
