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
public record JdkLogin(
    String mechanism, String protocol, String serverName, String user, String password)
    implements SaslLogin {

  @Override
  public Attempt begin(String host) throws SaslException {
    SaslClient client =
        Sasl.createSaslClient(
            new String[] {mechanism},
            null,
            protocol,
            serverName.isEmpty() ? host : serverName,
            Map.of(),
            this::answer);
    if (client == null) {
      throw new SaslException("This JVM does not support the SASL mechanism " + mechanism);
    }
    return new JdkAttempt(client);
  }

  private void answer(Callback[] callbacks) {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback asked) {
        asked.setName(user);
      } else if (callback instanceof PasswordCallback asked) {
        asked.setPassword(password.toCharArray());
      } else if (callback instanceof RealmCallback asked) {
        asked.setText(asked.getDefaultText());
      }
    }
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return mechanism + " as " + user;
  }

  /** A client exchange backed by the JDK's {@code SaslClient}. */
  static final class JdkAttempt implements Attempt {
    private static final byte[] NOTHING = {};

    private final SaslClient client;
    private boolean begun;

    JdkAttempt(SaslClient client) {
      this.client = client;
    }

    @Override
    public byte[] answer(byte[] challenge) throws SaslException {
      boolean first = !begun;
      begun = true;
      if (first && !client.hasInitialResponse()) {
        return NOTHING;
      }
      byte @Nullable [] token = client.isComplete() ? null : client.evaluateChallenge(challenge);
      return token == null ? NOTHING : token;
    }

    @Override
    public boolean isComplete() {
      return client.isComplete();
    }
  }
}
