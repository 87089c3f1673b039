package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One ACL: a resource pattern and an access control entry. */
public record AclBinding(
    String principal,
    String host,
    Permission permission,
    Operation operation,
    ResourceType resourceType,
    PatternType patternType,
    String resourceName) {

  /** An enum whose constants have codes in the Kafka protocol. */
  interface ProtocolEnum {
    byte code();
  }

  /** The kind of resource that an ACL applies to. */
  public enum ResourceType implements ProtocolEnum {
    TOPIC(2),
    GROUP(3),
    CLUSTER(4),
    TRANSACTIONAL_ID(5),
    DELEGATION_TOKEN(6),
    USER(7);

    private final byte code;

    ResourceType(int code) {
      this.code = (byte) code;
    }

    @Override
    public byte code() {
      return code;
    }
  }

  /** How an ACL's resource name is matched (KIP-290). */
  public enum PatternType implements ProtocolEnum {
    LITERAL(3),
    PREFIXED(4);

    private final byte code;

    PatternType(int code) {
      this.code = (byte) code;
    }

    @Override
    public byte code() {
      return code;
    }
  }

  /** The operation that an ACL allows or denies. */
  public enum Operation implements ProtocolEnum {
    ALL(2),
    READ(3),
    WRITE(4),
    CREATE(5),
    DELETE(6),
    ALTER(7),
    DESCRIBE(8),
    CLUSTER_ACTION(9),
    DESCRIBE_CONFIGS(10),
    ALTER_CONFIGS(11),
    IDEMPOTENT_WRITE(12),
    CREATE_TOKENS(13),
    DESCRIBE_TOKENS(14),
    TWO_PHASE_COMMIT(15);

    private final byte code;

    Operation(int code) {
      this.code = (byte) code;
    }

    @Override
    public byte code() {
      return code;
    }
  }

  /** Whether an ACL allows or denies. A denial takes precedence. */
  public enum Permission implements ProtocolEnum {
    ALLOW(3),
    DENY(2);

    private final byte code;

    Permission(int code) {
      this.code = (byte) code;
    }

    @Override
    public byte code() {
      return code;
    }
  }

  /** Decodes an ACL. Returns null if it has a code that this release does not know. */
  public static @Nullable AclBinding of(AclCreation acl) {
    Permission permission = forCode(Permission.values(), acl.permissionType());
    Operation operation = forCode(Operation.values(), acl.operation());
    ResourceType type = forCode(ResourceType.values(), acl.resourceType());
    PatternType pattern = forCode(PatternType.values(), acl.resourcePatternType());
    return permission == null || operation == null || type == null || pattern == null
        ? null
        : new AclBinding(
            acl.principal(), acl.host(), permission, operation, type, pattern, acl.resourceName());
  }

  public AclCreation encode() {
    return new AclCreation(
        resourceType.code(),
        resourceName,
        patternType.code(),
        principal,
        host,
        operation.code(),
        permission.code());
  }

  private static <E extends ProtocolEnum> @Nullable E forCode(E[] constants, byte code) {
    return Arrays.stream(constants).filter(each -> each.code() == code).findAny().orElse(null);
  }

  /** Returns a constant's name for display, such as {@code Describe configs}. */
  public static String label(Enum<?> constant) {
    String name = constant.name();
    return name.charAt(0) + name.substring(1).toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** Returns a human-readable description of the ACL, for log lines and confirmation pages. */
  public String describe() {
    return "%s %s %s on %s %s%s from host %s"
        .formatted(
            permission,
            principal,
            operation,
            resourceType,
            patternType == PatternType.PREFIXED ? "prefix " : "",
            resourceName,
            host);
  }
}
