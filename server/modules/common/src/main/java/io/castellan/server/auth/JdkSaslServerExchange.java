package io.castellan.server.auth;

import java.util.function.Supplier;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.jspecify.annotations.Nullable;

/**
 * The server side of one SASL authentication, backed by the JDK's {@code SaslServer}. Owned by its
 * connection.
 */
final class JdkSaslServerExchange implements SaslServerExchange {
  private final SaslServer server;
  private final Supplier<String> claimedUser;

  JdkSaslServerExchange(SaslServer server, Supplier<String> claimedUser) {
    this.claimedUser = claimedUser;
    this.server = server;
  }

  @Override
  public byte @Nullable [] evaluateResponse(byte[] token) throws SaslException {
    try {
      return server.evaluateResponse(token);
    } catch (IllegalStateException e) {
      throw new SaslException("The SASL exchange is already complete", e);
    }
  }

  @Override
  public boolean isComplete() {
    return server.isComplete();
  }

  @Override
  public String authorizationId() {
    return server.getAuthorizationID();
  }

  @Override
  public String claimedUser() {
    return claimedUser.get();
  }

  @Override
  public void close() {
    try {
      server.dispose();
    } catch (SaslException e) {
      // Ignore a failure to dispose of the SaslServer, because this exchange has nothing else to
      // release.
    }
  }
}
