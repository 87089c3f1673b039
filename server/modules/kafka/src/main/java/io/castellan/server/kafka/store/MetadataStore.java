package io.castellan.server.kafka.store;

import io.castellan.server.kafka.group.LegacyZkOffsetStorage;

/**
 * The stores of a cluster's metadata. Thread-safe. Get a store only once the broker's identity is
 * resolved, because the format that it writes depends on the cluster.
 */
public interface MetadataStore {
  TopicStore topics();

  ConfigStore configs();

  FeatureStore features();

  TokenStore tokens();

  /**
   * Returns the ACL store without loading it. An authorizer uses {@code BrokerLifecycle.loadAcls}.
   */
  AclStore acls();

  /** Returns the store for the offsets of Kafka 0.8 consumers. */
  LegacyZkOffsetStorage offsets();
}
