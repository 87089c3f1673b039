package io.castellan.server.kafka.acl;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The types of resource that Kafka ACLs protect. */
public enum ResourceType {
  /** A topic. */
  TOPIC(
      2,
      "Topic",
      Operation.READ,
      Operation.WRITE,
      Operation.CREATE,
      Operation.DESCRIBE,
      Operation.DELETE,
      Operation.ALTER,
      Operation.DESCRIBE_CONFIGS,
      Operation.ALTER_CONFIGS),
  /** A consumer group. */
  GROUP(3, "Group", Operation.READ, Operation.DESCRIBE, Operation.DELETE),
  /** The cluster, which is a single resource. */
  CLUSTER(
      4,
      "Cluster",
      Operation.CREATE,
      Operation.CLUSTER_ACTION,
      Operation.DESCRIBE_CONFIGS,
      Operation.ALTER_CONFIGS,
      Operation.IDEMPOTENT_WRITE,
      Operation.ALTER,
      Operation.DESCRIBE),
  /** A producer's transactional id. */
  TRANSACTIONAL_ID(5, "TransactionalId", Operation.DESCRIBE, Operation.WRITE),
  /** A delegation token. */
  DELEGATION_TOKEN(6, "DelegationToken", Operation.DESCRIBE),
  /** A user, as the owner of delegation tokens. */
  USER(7, "User", Operation.CREATE_TOKENS, Operation.DESCRIBE_TOKENS);

  /** The name of the one resource of type {@link #CLUSTER}. */
  public static final String CLUSTER_NAME = "kafka-cluster";

  private final byte code;
  private final String text;
  private final int operations;

  ResourceType(int code, String text, Operation... operations) {
    this.code = (byte) code;
    this.text = text;
    int bits = 0;
    for (Operation operation : operations) {
      bits |= 1 << operation.code();
    }
    this.operations = bits;
  }

  /** Returns the protocol code. */
  public byte code() {
    return code;
  }

  /** Returns the name used in ACL znodes. */
  public String text() {
    return text;
  }

  /** Returns whether the operation applies to this resource type. */
  public boolean knows(Operation operation) {
    return (operations & 1 << operation.code()) != 0;
  }

  /** Returns the type with this protocol code, or null. */
  public static @Nullable ResourceType of(byte code) {
    for (ResourceType type : values()) {
      if (type.code == code) {
        return type;
      }
    }
    return null;
  }

  /**
   * Returns the type with this znode name, or null. Ignores case and underscores, because change
   * notifications use upper case with or without them.
   */
  public static @Nullable ResourceType named(String text) {
    String wanted = text.replace("_", "").toLowerCase(Locale.ROOT);
    for (ResourceType type : values()) {
      if (type.text.toLowerCase(Locale.ROOT).equals(wanted)) {
        return type;
      }
    }
    return null;
  }
}
