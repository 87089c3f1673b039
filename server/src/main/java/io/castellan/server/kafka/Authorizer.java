package io.castellan.server.kafka;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;

/** Decides who may do what. For any thread; answers at once. */
public interface Authorizer {
  /** Everybody may do everything, as where no authorizer is configured. */
  Authorizer OPEN =
      new Authorizer() {
        @Override
        public boolean isConfigured() {
          return false;
        }

        @Override
        public boolean allows(
            ConnectionIdentity who,
            ApiKey api,
            Operation operation,
            ResourceType type,
            String name) {
          return true;
        }

        @Override
        public boolean grants(
            ConnectionIdentity who, Operation operation, ResourceType type, String name) {
          return true;
        }

        @Override
        public boolean allowsAny(ConnectionIdentity who, Operation operation, ResourceType type) {
          return true;
        }
      };

  /** Whether there are rules at all. */
  boolean isConfigured();

  /** Whether a client may do something to a resource; a denial is logged with the request's API. */
  boolean allows(
      ConnectionIdentity who, ApiKey api, Operation operation, ResourceType type, String name);

  /**
   * The same without a word in the log: for lists of what somebody may see or do, of which the rest
   * is left out.
   */
  boolean grants(ConnectionIdentity who, Operation operation, ResourceType type, String name);

  /** Whether somebody may do something to at least one resource of a type. */
  boolean allowsAny(ConnectionIdentity who, Operation operation, ResourceType type);
}
