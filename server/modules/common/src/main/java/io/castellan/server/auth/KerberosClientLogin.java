package io.castellan.server.auth;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The client side of a GSSAPI login, using the JDK and a keytab. Thread-safe.
 *
 * <p>KDC requests run on the caller's thread. The login requests a new ticket-granting ticket
 * shortly before the current one expires. It also requests one service ticket for each server, once
 * per ticket-granting ticket.
 */
public final class KerberosClientLogin implements SaslClientLogin {
  private static final String NAME = "GSSAPI";

  /**
   * A Kerberos ticket-granting ticket is replaced when its remaining lifetime is shorter than this.
   */
  private static final Duration MIN_TICKET_LIFETIME = Duration.ofMinutes(5);

  private final JaasSection section;
  private final Function<String, KerberosName> serverPrincipalForHost;
  private KerberosSubject current; // Guarded by this object's lock.

  /**
   * Logs in immediately, so that a config error is reported at startup.
   *
   * @param serverPrincipalForHost maps a host name or address to that server's principal
   * @throws IOException if the login fails
   */
  public KerberosClientLogin(
      JaasSection section, Function<String, KerberosName> serverPrincipalForHost)
      throws IOException {
    this.section = section;
    this.serverPrincipalForHost = serverPrincipalForHost;
    this.current = KerberosSubject.login(section);
  }

  @Override
  public String mechanism() {
    return NAME;
  }

  private synchronized KerberosSubject subject() throws SaslException {
    if (!current.hasTicketFor(MIN_TICKET_LIFETIME)) {
      try {
        current = KerberosSubject.login(section);
      } catch (IOException e) {
        throw new SaslException(e.getMessage(), e);
      }
    }
    return current;
  }

  @Override
  public ClientExchange newExchange(String host) throws SaslException {
    KerberosSubject subject = subject();
    KerberosName server = serverPrincipalForHost.apply(host);
    @Nullable SaslClient client =
        subject.call(() ->
            Sasl.createSaslClient(
                new String[] {NAME},
                subject.principal(),
                server.service(),
                server.host(),
                Map.of(),
                callbacks -> {}));
    if (client == null) {
      throw new SaslException("This JVM does not support the SASL mechanism " + NAME);
    }
    return new KerberosClientExchange(
        subject, new PasswordSaslClientLogin.JdkClientExchange(client));
  }

  @Override
  public String toString() {
    return NAME + " with JAAS section " + section.name();
  }

  /**
   * Wraps the client side of a SASL authentication so that each step runs as the JAAS subject that
   * holds the Kerberos tickets.
   */
  private record KerberosClientExchange(KerberosSubject subject, ClientExchange delegate)
      implements ClientExchange {
    @Override
    public byte[] evaluateChallenge(byte[] challenge) throws SaslException {
      return subject.call(() -> delegate.evaluateChallenge(challenge));
    }

    @Override
    public boolean isComplete() {
      return delegate.isComplete();
    }
  }
}
