package io.castellan.server.auth;

import java.io.IOException;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import javax.security.auth.callback.Callback;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.jspecify.annotations.Nullable;

/**
 * The server side of SASL GSSAPI (RFC 4752), using the JDK and a keytab. Immutable and thread-safe.
 *
 * <p>It logs in only once. An acceptor needs no ticket that would have to be renewed, only its key,
 * which the JDK re-reads when the keytab changes.
 */
public final class Gssapi implements SaslMechanism {
  /** The JDK's Kerberos login module. */
  public static final String LOGIN_MODULE = "com.sun.security.auth.module.Krb5LoginModule";

  private static final String NAME = "GSSAPI";

  private final KerberosSubject subject;
  private final KerberosName principal;
  private final UnaryOperator<String> naming;
  private final Predicate<String> allowed;

  private Gssapi(
      KerberosSubject subject,
      KerberosName principal,
      UnaryOperator<String> naming,
      Predicate<String> allowed) {
    this.subject = subject;
    this.principal = principal;
    this.naming = naming;
    this.allowed = allowed;
  }

  /**
   * Logs in with the given JAAS section.
   *
   * @param naming maps an authenticated principal to its authorization id, or throws an {@link
   *     IllegalArgumentException} with the reason for rejecting it
   * @throws IOException if the login fails or yields no principal
   */
  public static Gssapi login(JaasSection section, UnaryOperator<String> naming) throws IOException {
    return login(section, naming, principal -> true);
  }

  /**
   * Logs in with the given JAAS section, and accepts only certain clients.
   *
   * @param allowed tests whether an authenticated principal is accepted
   */
  public static Gssapi login(
      JaasSection section, UnaryOperator<String> naming, Predicate<String> allowed)
      throws IOException {
    KerberosSubject subject = KerberosSubject.login(section);
    try {
      return new Gssapi(subject, KerberosName.parse(subject.principal()), naming, allowed);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "Kerberos login failed for JAAS section " + section.name() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public String name() {
    return NAME;
  }

  /** Returns the server's Kerberos principal. */
  public KerberosName principal() {
    return principal;
  }

  @Override
  public SaslExchange begin() throws SaslException {
    SaslServer server =
        subject.act(
            () ->
                Sasl.createSaslServer(
                    NAME, principal.service(), principal.host(), null, this::answer));
    if (server == null) {
      throw new SaslException("This JVM does not support the SASL mechanism " + NAME);
    }
    return new Exchange(new JdkSaslExchange(server));
  }

  private void answer(Callback[] callbacks) {
    for (Callback callback : callbacks) {
      if (callback instanceof AuthorizeCallback asked) {
        asked.setAuthorized(allowed.test(asked.getAuthenticationID()));
        asked.setAuthorizedID(naming.apply(asked.getAuthenticationID()));
      }
    }
  }

  /** Runs an exchange as the server's Kerberos subject, which holds its key. */
  private final class Exchange implements SaslExchange {
    private final SaslExchange exchange;

    Exchange(SaslExchange exchange) {
      this.exchange = exchange;
    }

    @Override
    public byte @Nullable [] answer(byte[] token) throws SaslException {
      try {
        return subject.act(() -> exchange.answer(token));
      } catch (IllegalArgumentException e) {
        throw new SaslException(e.getMessage(), e);
      }
    }

    @Override
    public boolean isComplete() {
      return exchange.isComplete();
    }

    @Override
    public String authorizationId() {
      return exchange.authorizationId();
    }

    @Override
    public void close() {
      exchange.close();
    }
  }
}
