package io.castellan.server.schemas.registry;

import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.schemas.registry.api.RegistryUser;
import io.castellan.server.schemas.registry.core.RegistryException;
import java.net.InetAddress;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The logins of a registry without a broker. It has no ACLs, so a user may do everything. */
final class StandaloneLogins implements RegistryAuthenticator {
  private static final Logger log = LoggerFactory.getLogger(StandaloneLogins.class);

  private record Unrestricted(String name) implements RegistryUser {
    @Override
    public boolean may(RegistryUser.Operation operation, @Nullable String topic) {
      return true;
    }
  }

  private final @Nullable PasswordFile users;

  /** Takes null to serve everyone who can connect. */
  StandaloneLogins(@Nullable PasswordFile users) {
    this.users = users;
  }

  @Override
  public @Nullable RegistryUser tryIdentify(
      String authorization, @Nullable X500Principal certificate, InetAddress client) {
    return users == null ? new Unrestricted("User:ANONYMOUS") : null;
  }

  @Override
  public RegistryUser logIn(String authorization, InetAddress client) {
    AuthorizationHeader.Basic basic = AuthorizationHeader.parseBasic(authorization);
    if (users == null || basic == null) {
      throw new RegistryException(
          RegistryException.UNAUTHENTICATED, "Unauthorized. Log in with basic authentication");
    } else if (!users.accepts(basic.user(), basic.password())) {
      log.warn(
          "Refused a schema registry request because the credentials are wrong client={}",
          client.getHostAddress());
      throw new RegistryException(
          RegistryException.UNAUTHENTICATED, "Unauthorized. The credentials are wrong");
    } else if (!users.hasRole(basic.user())) {
      throw new RegistryException(
          RegistryException.FORBIDDEN,
          "User " + basic.user() + " has none of authentication.roles");
    }
    return new Unrestricted("User:" + basic.user());
  }
}
