package io.castellan.server.auth;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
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
 * <p>The Kerberos login happens only once, because a server that only accepts connections has no
 * ticket to renew. It needs only its key, and the JDK re-reads the key when the keytab changes.
 */
public final class GssapiSaslMechanism implements SaslServerMechanism {
  /** The JDK's Kerberos login module. */
  public static final String LOGIN_MODULE = "com.sun.security.auth.module.Krb5LoginModule";

  private static final String NAME = "GSSAPI";

  private final KerberosSubject subject;
  private final KerberosName principal;
  private final UnaryOperator<String> nameMapper;
  private final Predicate<String> allowed;

  private GssapiSaslMechanism(
      KerberosSubject subject,
      KerberosName principal,
      UnaryOperator<String> nameMapper,
      Predicate<String> allowed) {
    this.subject = subject;
    this.principal = principal;
    this.nameMapper = nameMapper;
    this.allowed = allowed;
  }

  /**
   * Performs the server's Kerberos login with the given JAAS section, and returns the GSSAPI
   * mechanism.
   *
   * @param nameMapper maps an authenticated principal to its authorization id, or throws an {@link
   *     IllegalArgumentException} that says why the principal is rejected
   * @throws IOException if the login fails or yields no principal
   */
  public static GssapiSaslMechanism login(JaasSection section, UnaryOperator<String> nameMapper)
      throws IOException {
    return login(section, nameMapper, principal -> true);
  }

  /**
   * Performs the server's Kerberos login with the given JAAS section, and returns a mechanism that
   * accepts only the client principals that pass {@code allowed}.
   *
   * @param allowed tests whether an authenticated principal is accepted
   */
  public static GssapiSaslMechanism login(
      JaasSection section, UnaryOperator<String> nameMapper, Predicate<String> allowed)
      throws IOException {
    KerberosSubject subject = KerberosSubject.login(section);
    try {
      return new GssapiSaslMechanism(
          subject, KerberosName.parse(subject.principal()), nameMapper, allowed);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "Kerberos login failed for JAAS section " + section.name() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public SaslServerExchange newExchange() throws SaslException {
    AtomicReference<String> client = new AtomicReference<>("");
    SaslServer server =
        subject.call(() ->
            Sasl.createSaslServer(
                NAME,
                principal.service(),
                principal.host(),
                null,
                callbacks -> handleCallbacks(callbacks, client::set)));
    if (server == null) {
      throw new SaslException("This JVM does not support the SASL mechanism " + NAME);
    }
    return new Exchange(new JdkSaslServerExchange(server, client::get));
  }

  private void handleCallbacks(Callback[] callbacks, Consumer<String> onClientPrincipal) {
    for (Callback callback : callbacks) {
      if (callback instanceof AuthorizeCallback request) {
        onClientPrincipal.accept(request.getAuthenticationID());
        request.setAuthorized(allowed.test(request.getAuthenticationID()));
        request.setAuthorizedID(nameMapper.apply(request.getAuthenticationID()));
      }
    }
  }

  /**
   * Wraps the server side of a SASL authentication so that each step runs as the JAAS subject that
   * holds the server's Kerberos key.
   */
  private final class Exchange implements SaslServerExchange {
    private final SaslServerExchange exchange;

    Exchange(SaslServerExchange exchange) {
      this.exchange = exchange;
    }

    @Override
    public byte @Nullable [] evaluateResponse(byte[] token) throws SaslException {
      try {
        return subject.call(() -> exchange.evaluateResponse(token));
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
    public String claimedUser() {
      return exchange.claimedUser();
    }

    @Override
    public void close() {
      exchange.close();
    }
  }
}
