package io.castellan.server.auth;

import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a user name and password login with one of the JDK's SASL mechanisms.
 *
 * @param mechanism PLAIN or DIGEST-MD5
 * @param protocol the service name that both sides include in the digest; unused by some mechanisms
 * @param serverName the server name that both sides include in the digest; empty to use the host
 *     name
 * @param user the user name
 * @param password the password, which must not be logged
 */
public record PasswordSaslClientLogin(
    String mechanism, String protocol, String serverName, String user, String password)
    implements SaslClientLogin {

  @Override
  public ClientExchange newExchange(String host) throws SaslException {
    SaslClient client =
        Sasl.createSaslClient(
            new String[] {mechanism},
            null,
            protocol,
            serverName.isEmpty() ? host : serverName,
            Map.of(),
            this::handleCallbacks);
    if (client == null) {
      throw new SaslException("This JVM does not support the SASL mechanism " + mechanism);
    }
    return new JdkClientExchange(client);
  }

  private void handleCallbacks(Callback[] callbacks) {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback request) {
        request.setName(user);
      } else if (callback instanceof PasswordCallback request) {
        request.setPassword(password.toCharArray());
      } else if (callback instanceof RealmCallback request) {
        request.setText(request.getDefaultText());
      }
    }
  }

  /** Returns the SASL mechanism and user name, but never the password. */
  @Override
  public String toString() {
    return mechanism + " as " + user;
  }

  /** The client side of one SASL authentication, backed by the JDK's {@code SaslClient}. */
  static final class JdkClientExchange implements ClientExchange {
    private static final byte[] EMPTY_TOKEN = {};

    private final SaslClient client;
    private boolean started;

    JdkClientExchange(SaslClient client) {
      this.client = client;
    }

    @Override
    public byte[] evaluateChallenge(byte[] challenge) throws SaslException {
      boolean first = !started;
      started = true;
      if (first && !client.hasInitialResponse()) {
        return EMPTY_TOKEN;
      }
      byte @Nullable [] token = client.isComplete() ? null : client.evaluateChallenge(challenge);
      return token == null ? EMPTY_TOKEN : token;
    }

    @Override
    public boolean isComplete() {
      return client.isComplete();
    }
  }
}
