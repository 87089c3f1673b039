package io.castellan.server.kafka.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The cluster's ACLs. Thread-safe. */
public interface AclStore {
  /** The error for an ACL that a store cannot hold. */
  record Refusal(ErrorCode code, String message) {}

  /** Returns the latest snapshot of all ACLs. */
  KafkaAclSnapshot snapshot();

  /**
   * Updates the ACLs of one resource and notifies all brokers.
   *
   * @param updater maps the current entries to the new ones; may run more than once
   * @param done receives {@code NONE} or the error
   */
  void update(
      ResourcePattern pattern, UnaryOperator<Set<KafkaAclEntry>> updater, Consumer<ErrorCode> done);

  /** Returns why the store cannot hold an ACL, or null if it can. */
  default @Nullable Refusal refusal(ResourcePattern pattern, KafkaAclEntry entry) {
    return null;
  }
}
