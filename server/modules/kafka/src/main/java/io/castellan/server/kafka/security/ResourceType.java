package io.castellan.server.kafka.security;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The types of resource that Kafka ACLs protect. */
public enum ResourceType {
  /** A topic. */
  TOPIC(
      2,
      "Topic",
      KafkaAclOperation.READ,
      KafkaAclOperation.WRITE,
      KafkaAclOperation.CREATE,
      KafkaAclOperation.DESCRIBE,
      KafkaAclOperation.DELETE,
      KafkaAclOperation.ALTER,
      KafkaAclOperation.DESCRIBE_CONFIGS,
      KafkaAclOperation.ALTER_CONFIGS),
  /** A group of any type. */
  GROUP(
      3,
      "Group",
      KafkaAclOperation.READ,
      KafkaAclOperation.DESCRIBE,
      KafkaAclOperation.DELETE,
      KafkaAclOperation.DESCRIBE_CONFIGS,
      KafkaAclOperation.ALTER_CONFIGS),
  /** The cluster, which is a single resource. */
  CLUSTER(
      4,
      "Cluster",
      KafkaAclOperation.CREATE,
      KafkaAclOperation.CLUSTER_ACTION,
      KafkaAclOperation.DESCRIBE_CONFIGS,
      KafkaAclOperation.ALTER_CONFIGS,
      KafkaAclOperation.IDEMPOTENT_WRITE,
      KafkaAclOperation.ALTER,
      KafkaAclOperation.DESCRIBE),
  /** A producer's transactional id. */
  TRANSACTIONAL_ID(5, "TransactionalId", KafkaAclOperation.DESCRIBE, KafkaAclOperation.WRITE),
  /** A delegation token. */
  DELEGATION_TOKEN(6, "DelegationToken", KafkaAclOperation.DESCRIBE),
  /** A user, as the owner of delegation tokens. */
  USER(7, "User", KafkaAclOperation.CREATE_TOKENS, KafkaAclOperation.DESCRIBE_TOKENS);

  /** The name of the one resource of type {@link #CLUSTER}. */
  public static final String CLUSTER_NAME = "kafka-cluster";

  private final byte code;
  private final String znodeName;
  private final int operations;

  ResourceType(int code, String znodeName, KafkaAclOperation... operations) {
    this.code = (byte) code;
    this.znodeName = znodeName;
    int bits = 0;
    for (KafkaAclOperation operation : operations) {
      bits |= 1 << operation.code();
    }
    this.operations = bits;
  }

  /** Returns the code of this resource type in the Kafka protocol. */
  public byte code() {
    return code;
  }

  /** Returns the name used in ACL znodes. */
  public String znodeName() {
    return znodeName;
  }

  /** Returns whether the operation applies to this resource type. */
  public boolean supports(KafkaAclOperation operation) {
    return (operations & 1 << operation.code()) != 0;
  }

  /** Returns the resource type with the given protocol code, or null if there is none. */
  public static @Nullable ResourceType fromCode(byte code) {
    for (ResourceType type : values()) {
      if (type.code == code) {
        return type;
      }
    }
    return null;
  }

  /**
   * Returns the resource type that has the given name in ZooKeeper, or null. Ignores case and
   * underscores, because ACL change notifications may spell a type as {@code TRANSACTIONAL_ID} or
   * {@code TRANSACTIONALID}.
   */
  public static @Nullable ResourceType fromZnodeName(String znodeName) {
    String normalized = znodeName.replace("_", "").toLowerCase(Locale.ROOT);
    for (ResourceType type : values()) {
      if (type.znodeName.toLowerCase(Locale.ROOT).equals(normalized)) {
        return type;
      }
    }
    return null;
  }
}
