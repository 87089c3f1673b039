package io.castellan.server.kafka.security;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The operations that a Kafka ACL can allow or deny. */
public enum KafkaAclOperation {
  /** All operations. */
  ALL(2, "All"),
  /** Consume from a topic or join a group. */
  READ(3, "Read"),
  /** Produce to a topic or use a transactional ID. */
  WRITE(4, "Write"),
  /** Create a resource. */
  CREATE(5, "Create"),
  /** Delete a resource. */
  DELETE(6, "Delete"),
  /** Alter a resource, excluding its config. */
  ALTER(7, "Alter"),
  /** Describe a resource. */
  DESCRIBE(8, "Describe"),
  /** Send inter-broker requests. */
  CLUSTER_ACTION(9, "ClusterAction"),
  /** Describe a resource's config. */
  DESCRIBE_CONFIGS(10, "DescribeConfigs"),
  /** Alter a resource's config. */
  ALTER_CONFIGS(11, "AlterConfigs"),
  /** Use an idempotent producer. */
  IDEMPOTENT_WRITE(12, "IdempotentWrite"),
  /** Create delegation tokens for a user. */
  CREATE_TOKENS(13, "CreateTokens"),
  /** Describe a user's delegation tokens. */
  DESCRIBE_TOKENS(14, "DescribeTokens");

  private static final Set<KafkaAclOperation> IMPLIES_DESCRIBE =
      EnumSet.of(DESCRIBE, READ, WRITE, DELETE, ALTER);
  private static final Set<KafkaAclOperation> IMPLIES_DESCRIBE_CONFIGS =
      EnumSet.of(DESCRIBE_CONFIGS, ALTER_CONFIGS);

  private final byte code;
  private final String znodeName;

  KafkaAclOperation(int code, String znodeName) {
    this.code = (byte) code;
    this.znodeName = znodeName;
  }

  /** Returns the protocol code. */
  public byte code() {
    return code;
  }

  /** Returns the name used in ACL znodes. */
  public String znodeName() {
    return znodeName;
  }

  /** Returns the operation with this protocol code, or null. */
  public static @Nullable KafkaAclOperation fromCode(byte code) {
    for (KafkaAclOperation operation : values()) {
      if (operation.code == code) {
        return operation;
      }
    }
    return null;
  }

  /**
   * Returns the operation with this znode name, or null. Ignores case, because older tools
   * capitalized the names differently.
   */
  public static @Nullable KafkaAclOperation fromZnodeName(String znodeName) {
    String requested = znodeName.toLowerCase(Locale.ROOT);
    for (KafkaAclOperation operation : values()) {
      if (operation.znodeName.toLowerCase(Locale.ROOT).equals(requested)) {
        return operation;
      }
    }
    return null;
  }

  /**
   * Returns whether allowing this operation also allows the requested one. For example, ALTER
   * implies DESCRIBE.
   */
  boolean allowImplies(KafkaAclOperation requested) {
    return this == ALL
        || this == requested
        || (requested == DESCRIBE && IMPLIES_DESCRIBE.contains(this))
        || (requested == DESCRIBE_CONFIGS && IMPLIES_DESCRIBE_CONFIGS.contains(this));
  }

  /**
   * Returns whether a DENY ACL for this operation also applies to the {@code requested} operation.
   */
  boolean denyImplies(KafkaAclOperation requested) {
    return this == ALL || this == requested;
  }
}
