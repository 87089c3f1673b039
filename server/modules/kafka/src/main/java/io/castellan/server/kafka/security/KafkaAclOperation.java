package io.castellan.server.kafka.security;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The operations that a Kafka ACL can allow or deny. */
public enum KafkaAclOperation {
  /** Permission for all operations. */
  ALL(2, "All"),
  /** Permission to consume from a topic or join a group. */
  READ(3, "Read"),
  /** Permission to produce to a topic or use a transactional ID. */
  WRITE(4, "Write"),
  /** Permission to create a resource. */
  CREATE(5, "Create"),
  /** Permission to delete a resource. */
  DELETE(6, "Delete"),
  /** Permission to alter a resource, excluding its config. */
  ALTER(7, "Alter"),
  /** Permission to describe a resource. */
  DESCRIBE(8, "Describe"),
  /** Permission to send inter-broker requests. */
  CLUSTER_ACTION(9, "ClusterAction"),
  /** Permission to describe a resource's config. */
  DESCRIBE_CONFIGS(10, "DescribeConfigs"),
  /** Permission to alter a resource's config. */
  ALTER_CONFIGS(11, "AlterConfigs"),
  /** Permission to use an idempotent producer. */
  IDEMPOTENT_WRITE(12, "IdempotentWrite"),
  /** Permission to create delegation tokens for a user. */
  CREATE_TOKENS(13, "CreateTokens"),
  /** Permission to describe a user's delegation tokens. */
  DESCRIBE_TOKENS(14, "DescribeTokens"),
  /** Take part in a two-phase commit (KIP-939). Only KRaft mode stores it. */
  TWO_PHASE_COMMIT(15, "TwoPhaseCommit");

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

  /** Returns the code of this ACL operation in the Kafka protocol. */
  public byte code() {
    return code;
  }

  /** Returns this operation's name as it is stored in ACL znodes. */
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
   * Returns the ACL operation that has the given name in ACL znodes, or null. Ignores case, because
   * older tools capitalized the names differently.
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
