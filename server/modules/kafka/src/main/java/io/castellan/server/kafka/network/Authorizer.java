package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;

/**
 * Decides whether a principal may perform an operation on a resource. Thread-safe and non-blocking.
 */
public interface Authorizer {
  /** Allows everything. Used when no authorizer is configured. */
  Authorizer ALLOW_ALL =
      new Authorizer() {
        @Override
        public boolean isConfigured() {
          return false;
        }

        @Override
        public boolean authorize(
            KafkaConnectionIdentity identity,
            ApiKey api,
            KafkaAclOperation operation,
            ResourceType type,
            String name) {
          return true;
        }

        @Override
        public boolean authorizeWithoutLogging(
            KafkaConnectionIdentity identity,
            KafkaAclOperation operation,
            ResourceType type,
            String name) {
          return true;
        }

        @Override
        public boolean authorizeByResourceType(
            KafkaConnectionIdentity identity, KafkaAclOperation operation, ResourceType type) {
          return true;
        }
      };

  /** Returns whether the client has the authority of another broker. A denial is not logged. */
  default boolean isBroker(KafkaConnectionIdentity identity) {
    return authorizeWithoutLogging(
        identity,
        KafkaAclOperation.CLUSTER_ACTION,
        ResourceType.CLUSTER,
        ResourceType.CLUSTER_NAME);
  }

  /** Returns whether {@code super.users} names the client. */
  default boolean isSuperUser(KafkaConnectionIdentity identity) {
    return false;
  }

  /** Returns whether ACLs are enforced. */
  boolean isConfigured();

  /** Returns false while a controller that has just started may lack some of the ACLs. */
  default boolean isLoaded() {
    return true;
  }

  /**
   * Returns whether the client may perform the operation. A denial is logged with the request's
   * API.
   */
  boolean authorize(
      KafkaConnectionIdentity identity,
      ApiKey api,
      KafkaAclOperation operation,
      ResourceType type,
      String name);

  /**
   * Returns whether the client may perform the operation, without logging a denial. Used to filter
   * listings.
   */
  boolean authorizeWithoutLogging(
      KafkaConnectionIdentity identity,
      KafkaAclOperation operation,
      ResourceType type,
      String name);

  /** Returns whether the client may perform the operation on at least one resource of the type. */
  boolean authorizeByResourceType(
      KafkaConnectionIdentity identity, KafkaAclOperation operation, ResourceType type);
}
