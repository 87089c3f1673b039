package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.logs.LogCluster;

/**
 * Denies every operation on the AMQP server's {@linkplain LogCluster#isPrivate private topics},
 * whatever the ACLs say, so that a Kafka client cannot get around a vhost's permissions. The few
 * APIs that reach a topic with a cluster permission alone ask {@link #isBroker} instead.
 *
 * @param acls decides on all other resources
 */
public record PrivateTopicGuard(Authorizer acls, String interBrokerListener) implements Authorizer {
  @Override
  public boolean isConfigured() {
    return acls.isConfigured();
  }

  @Override
  public boolean isLoaded() {
    return acls.isLoaded();
  }

  @Override
  public boolean isSuperUser(KafkaConnectionIdentity identity) {
    return acls.isSuperUser(identity);
  }

  @Override
  public boolean authorize(
      KafkaConnectionIdentity identity,
      ApiKey api,
      KafkaAclOperation operation,
      ResourceType type,
      String name) {
    return !isPrivate(type, name) && acls.authorize(identity, api, operation, type, name);
  }

  @Override
  public boolean authorizeWithoutLogging(
      KafkaConnectionIdentity identity,
      KafkaAclOperation operation,
      ResourceType type,
      String name) {
    return !isPrivate(type, name) && acls.authorizeWithoutLogging(identity, operation, type, name);
  }

  @Override
  public boolean authorizeByResourceType(
      KafkaConnectionIdentity identity, KafkaAclOperation operation, ResourceType type) {
    return acls.authorizeByResourceType(identity, operation, type);
  }

  @Override
  public boolean isBroker(KafkaConnectionIdentity identity) {
    return identity.listenerName().equals(interBrokerListener) && acls.isBroker(identity);
  }

  private static boolean isPrivate(ResourceType type, String name) {
    return type == ResourceType.TOPIC && LogCluster.isPrivate(name);
  }
}
