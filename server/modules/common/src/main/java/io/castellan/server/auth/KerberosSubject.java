package io.castellan.server.auth;

import java.io.IOException;
import java.security.Principal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosTicket;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.LoginContext;
import javax.security.auth.login.LoginException;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * A subject that has logged in to Kerberos with a keytab.
 *
 * @param subject holds the keys and tickets
 * @param principal the principal name
 */
record KerberosSubject(Subject subject, String principal) {
  private static final String TGT_PREFIX = "krbtgt/";

  /**
   * Logs in to Kerberos with the given JAAS section.
   *
   * @throws IOException if the login fails or yields no principal
   */
  static KerberosSubject login(JaasSection section) throws IOException {
    try {
      List<AppConfigurationEntry> modules = loginModules(section);
      LoginContext login =
          new LoginContext(
              section.name(),
              new Subject(),
              callbacks -> {},
              JaasParser.configuration(name -> modules));
      login.login();
      Subject subject = login.getSubject();
      for (Principal principal : subject.getPrincipals()) {
        return new KerberosSubject(subject, principal.getName());
      }
    } catch (LoginException e) {
      throw new IOException(
          "Kerberos login failed for JAAS section " + section.name() + ": " + e.getMessage(), e);
    }
    throw new IOException(
        "Kerberos login failed for JAAS section "
            + section.name()
            + ": no principal was found. Configure a keytab and a principal");
  }

  /**
   * Leaves out Apache's modules. A section with several mechanisms has them beside Kerberos's, but
   * they only hold options, and are not on the class path.
   */
  private static List<AppConfigurationEntry> loginModules(JaasSection section)
      throws LoginException {
    List<AppConfigurationEntry> modules =
        Stream.of(section.configuration().getAppConfigurationEntry(section.name()))
            .filter(module ->
                !module.getLoginModuleName().matches("org\\.apache\\.(kafka|zookeeper)\\..*"))
            .toList();
    if (modules.isEmpty()) {
      throw new LoginException("it has no Krb5LoginModule");
    }
    return modules;
  }

  /**
   * Returns whether the subject has a ticket-granting ticket that stays valid for the given time.
   */
  boolean hasTicketFor(Duration time) {
    Instant requiredUntil = Instant.now().plus(time);
    return subject.getPrivateCredentials(KerberosTicket.class).stream()
        .anyMatch(ticket ->
            !ticket.isDestroyed()
                && ticket.getServer().getName().startsWith(TGT_PREFIX)
                && ticket.getEndTime().toInstant().isAfter(requiredUntil));
  }

  /** Runs an action that needs the subject's keys or tickets. */
  <T extends @Nullable Object> T call(Callable<T> action) throws SaslException {
    try {
      return Subject.callAs(subject, action);
    } catch (CompletionException e) {
      throw switch (e.getCause()) {
        case SaslException sasl -> sasl;
        case RuntimeException unchecked -> throw unchecked;
        case null, default -> new SaslException(e.getMessage(), e);
      };
    }
  }
}
