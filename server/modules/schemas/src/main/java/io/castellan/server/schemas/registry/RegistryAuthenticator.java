package io.castellan.server.schemas.registry;

import io.castellan.server.schemas.registry.api.RegistryUser;
import java.net.InetAddress;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** Finds out who has sent a request. Thread-safe. */
interface RegistryAuthenticator {
  /**
   * Identifies a client, or returns null if that takes {@link #logIn}. Does not block.
   *
   * @param authorization the header, or empty
   */
  @Nullable RegistryUser tryIdentify(
      String authorization, @Nullable X500Principal certificate, InetAddress client);

  /**
   * Checks a password or a token. May block.
   *
   * @throws RegistryException if the credentials are missing or wrong
   */
  RegistryUser logIn(String authorization, InetAddress client);
}
