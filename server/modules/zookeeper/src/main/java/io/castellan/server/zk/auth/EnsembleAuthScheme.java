package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The {@code ensemble} scheme (ZOOKEEPER-3188). A client names the ensemble that it expects, and is
 * disconnected if this is a different one. The scheme yields no id.
 *
 * @param names the names of this ensemble; if empty, any name is accepted
 */
public record EnsembleAuthScheme(Set<String> names) implements ZkAuthScheme {
  public static final String NAME = "ensemble";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public @Nullable List<Id> authenticate(byte @Nullable [] credentials, String ip) {
    String name = credentials == null ? "" : new String(credentials, StandardCharsets.UTF_8);
    return !compares(credentials) || names.contains(name) ? List.of() : null;
  }

  /** Returns whether both the client and this ensemble have a name. */
  public boolean compares(byte @Nullable [] credentials) {
    return !names.isEmpty() && credentials != null && credentials.length > 0;
  }

  @Override
  public boolean isValid(String id) {
    return false;
  }

  @Override
  public boolean matches(String clientId, String aclId) {
    return clientId.equals(aclId);
  }

  @Override
  public boolean isAuthenticated() {
    return false;
  }

  @Override
  public KeeperError nullIdError() {
    return KeeperError.INVALID_ACL;
  }
}
