package io.castellan.server.ops.access;

import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.server.failure.OperationException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The clients that a quota applies to: a user, a client id, both, or an IP address. Each part is
 * absent, a name, or the default for all names that have no quota of their own.
 */
public record ClientQuotaTarget(
    @Nullable String user,
    boolean defaultUser,
    @Nullable String clientId,
    boolean defaultClientId,
    @Nullable String ip,
    boolean defaultIp) {
  private static final String USER = "user";
  private static final String CLIENT_ID = "client-id";
  private static final String IP = "ip";

  static ClientQuotaTarget of(List<AlterClientQuotas.Request.EntityData> parts) {
    Map<String, String> names = new HashMap<>();
    Set<String> defaults = new HashSet<>();
    for (AlterClientQuotas.Request.EntityData part : parts) {
      if (part.entityName() == null) {
        defaults.add(part.entityType());
      } else {
        names.put(part.entityType(), part.entityName());
      }
    }
    return new ClientQuotaTarget(
        names.get(USER),
        defaults.contains(USER),
        names.get(CLIENT_ID),
        defaults.contains(CLIENT_ID),
        names.get(IP),
        defaults.contains(IP));
  }

  /** Checks that this quota entity names a user, a client id, both, or an IP address alone. */
  public ClientQuotaTarget validate() {
    if ((user != null && defaultUser)
        || (clientId != null && defaultClientId)
        || (ip != null && defaultIp)) {
      throw OperationException.badRequest("Give either a name or its default, not both.");
    }
    List<AlterClientQuotas.Request.EntityData> parts = parts();
    if (parts.isEmpty() || (isIp() && parts.size() > 1)) {
      throw OperationException.badRequest(
          "A quota applies to a user, a client id or both, or else to an IP address.");
    }
    for (AlterClientQuotas.Request.EntityData part : parts) {
      if (part.entityName() != null) {
        NameValidator.checked(part.entityType(), part.entityName());
      }
    }
    return this;
  }

  /** Refuses names that brokers would store, although they match no client that the user means. */
  void requireMatchable() {
    if (user != null && user.regionMatches(true, 0, "User:", 0, "User:".length())) {
      throw OperationException.badRequest(
          "Give the user's name without User:, which only an ACL's principal has.");
    }
    for (AlterClientQuotas.Request.EntityData part : parts()) {
      String name = Objects.requireNonNullElse(part.entityName(), "");
      String type = part.entityType();
      if (name.contains("*")
          || name.equals("<default>")
          || (type.equals(IP) && name.matches("[0.:]+"))) {
        throw OperationException.badRequest(
            "A quota has no wildcards. Name one " + type + ", or use the default " + type + ".");
      } else if (name.contains(",") && !name.contains("=")) { // A certificate's name has both.
        throw OperationException.badRequest("A quota names one " + type + ", and not a list.");
      } else if (!name.equals(name.strip())) {
        throw OperationException.badRequest("The " + type + " starts or ends with a space.");
      }
    }
  }

  public boolean isEmpty() {
    return parts().isEmpty();
  }

  /** Returns whether this has each part of another entity. */
  public boolean includes(ClientQuotaTarget other) {
    return parts().containsAll(other.parts());
  }

  boolean isIp() {
    return ip != null || defaultIp;
  }

  public boolean hasDefault() {
    return defaultUser || defaultClientId || defaultIp;
  }

  /**
   * Returns the quota entity's components for AlterClientQuotas. A null name means the default
   * entity.
   */
  List<AlterClientQuotas.Request.EntityData> parts() {
    List<AlterClientQuotas.Request.EntityData> parts = new ArrayList<>();
    if (user != null || defaultUser) {
      parts.add(new AlterClientQuotas.Request.EntityData(USER, user));
    }
    if (clientId != null || defaultClientId) {
      parts.add(new AlterClientQuotas.Request.EntityData(CLIENT_ID, clientId));
    }
    if (isIp()) {
      parts.add(new AlterClientQuotas.Request.EntityData(IP, ip));
    }
    return parts;
  }

  /** Returns the entity in words, such as {@code user alice and the default client-id}. */
  public String describe() {
    return parts().stream()
        .map(part ->
            part.entityName() == null
                ? "the default " + part.entityType()
                : part.entityType() + " " + part.entityName())
        .collect(Collectors.joining(" and "));
  }
}
