package io.castellan.server.kafka.handler.security;

/** Apache Kafka's error message for ACL requests when no authorizer is configured. */
final class KafkaAclErrorMessages {
  static final String NO_AUTHORIZER = "No Authorizer is configured on the broker";

  private KafkaAclErrorMessages() {}
}
