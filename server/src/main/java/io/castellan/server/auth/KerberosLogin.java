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
 * <p>Contacts the KDC on the caller's thread: for a new ticket-granting ticket before the current
 * one expires, and for one service ticket per server during that ticket's lifetime.
 */
public final class KerberosLogin implements SaslLogin {
  private static final String NAME = "GSSAPI";

  /** A ticket that expires sooner than this is replaced. */
  private static final Duration RESERVE = Duration.ofMinutes(5);

  private final JaasSection section;
  private final Function<String, KerberosName> naming;
  private KerberosSubject current; // guarded by this

  /**
   * Logs in immediately, so that a config error is reported at startup.
   *
   * @param naming maps a host name or address to that server's principal
   * @throws IOException if the login fails
   */
  public KerberosLogin(JaasSection section, Function<String, KerberosName> naming)
      throws IOException {
    this.section = section;
    this.naming = naming;
    this.current = KerberosSubject.login(section);
  }

  @Override
  public String mechanism() {
    return NAME;
  }

  private synchronized KerberosSubject subject() throws SaslException {
    if (!current.hasTicketFor(RESERVE)) {
      try {
        current = KerberosSubject.login(section);
      } catch (IOException e) {
        throw new SaslException(e.getMessage(), e);
      }
    }
    return current;
  }

  @Override
  public Attempt begin(String host) throws SaslException {
    KerberosSubject subject = subject();
    KerberosName server = naming.apply(host);
    @Nullable SaslClient client =
        subject.act(
            () ->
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
    return new TicketAttempt(subject, new JdkLogin.JdkAttempt(client));
  }

  @Override
  public String toString() {
    return NAME + " with JAAS section " + section.name();
  }

  /** Runs a client exchange as the Kerberos subject that holds the tickets. */
  private record TicketAttempt(KerberosSubject subject, Attempt attempt) implements Attempt {
    @Override
    public byte[] answer(byte[] challenge) throws SaslException {
      return subject.act(() -> attempt.answer(challenge));
    }

    @Override
    public boolean isComplete() {
      return attempt.isComplete();
    }
  }
}
