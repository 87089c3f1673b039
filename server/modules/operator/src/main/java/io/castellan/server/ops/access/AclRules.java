package io.castellan.server.ops.access;

import io.castellan.server.kafkaclient.admin.AclBinding;
import io.castellan.server.kafkaclient.admin.AclBinding.Operation;
import io.castellan.server.kafkaclient.admin.AclBinding.PatternType;
import io.castellan.server.kafkaclient.admin.AclBinding.ResourceType;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Knows which ACLs clients need, and which have an effect. Brokers also store those without one.
 */
public final class AclRules {
  private AclRules() {}

  /** Returns what a producer needs of a resource, as {@code kafka-acls.sh --producer} has it. */
  public static Set<Operation> ofProducer(ResourceType type) {
    return switch (type) {
      case TOPIC -> Set.of(Operation.WRITE, Operation.DESCRIBE, Operation.CREATE);
      case TRANSACTIONAL_ID -> Set.of(Operation.WRITE, Operation.DESCRIBE);
      default -> Set.of();
    };
  }

  public static Set<Operation> ofConsumer(ResourceType type) {
    return switch (type) {
      case TOPIC -> Set.of(Operation.READ, Operation.DESCRIBE);
      case GROUP -> Set.of(Operation.READ);
      default -> Set.of();
    };
  }

  /** Returns whether brokers ever check this operation on this type of resource. */
  public static boolean applies(Operation operation, ResourceType type) {
    return switch (operation) {
      case ALL -> true;
      case READ, DELETE -> type == ResourceType.TOPIC || type == ResourceType.GROUP;
      case WRITE -> type == ResourceType.TOPIC || type == ResourceType.TRANSACTIONAL_ID;
      case CREATE, ALTER -> type == ResourceType.TOPIC || type == ResourceType.CLUSTER;
      case DESCRIBE -> type != ResourceType.USER;
      case DESCRIBE_CONFIGS, ALTER_CONFIGS ->
          type == ResourceType.TOPIC || type == ResourceType.GROUP || type == ResourceType.CLUSTER;
      case CLUSTER_ACTION, IDEMPOTENT_WRITE -> type == ResourceType.CLUSTER;
      case CREATE_TOKENS, DESCRIBE_TOKENS -> type == ResourceType.USER;
      case TWO_PHASE_COMMIT -> type == ResourceType.TRANSACTIONAL_ID;
    };
  }

  /** Returns whether an ACL is for a resource, by its name, a prefix or the wildcard. */
  public static boolean covers(AclBinding acl, String name) {
    return acl.patternType() == PatternType.PREFIXED
        ? name.startsWith(acl.resourceName())
        : acl.resourceName().equals(name) || acl.resourceName().equals("*");
  }

  /**
   * Returns a host in the form with which brokers compare it, or null if no client can match it.
   */
  public static @Nullable String host(String text) {
    // The broker validates a CIDR range.
    if (text.matches("\\*|[\\p{XDigit}.:]+/\\d{1,3}")) {
      return text;
    }
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(text);
    return address == null ? null : address.getHostAddress();
  }
}
