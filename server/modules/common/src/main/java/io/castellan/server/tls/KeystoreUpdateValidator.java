package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsStore;
import io.castellan.server.config.dynamic.AllowedCertificateChanges;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Validates the replacement of a listener's key store, as Apache Kafka does (KIP-226, KIP-978). A
 * new subject changes the broker's principal, and a missing alternative name locks out the clients
 * that connect by that name.
 */
public final class KeystoreUpdateValidator {
  private KeystoreUpdateValidator() {}

  /**
   * Checks that the certificates in the new key store keep the subject and alternative names of the
   * current ones, unless such changes are allowed.
   *
   * @throws ConfigException if they do not, or the new key store cannot be read
   */
  public static void check(TlsStore current, TlsStore next, AllowedCertificateChanges allowed) {
    List<X509Certificate> before;
    try {
      before = KeyStoreLoader.keyCertificates(current);
    } catch (ConfigException unreadable) {
      // The current key store is unreadable. Skip the comparison with the new one, so that the
      // operator can still replace it.
      return;
    }
    List<X509Certificate> after = KeyStoreLoader.keyCertificates(next);
    if (!allowed.subject() && !subjects(before).equals(subjects(after))) {
      throw mismatch("DistinguishedName does", subjects(before), subjects(after), "dn");
    }
    if (!allowed.alternativeNames()
        && !alternativeNames(after).containsAll(alternativeNames(before))) {
      throw mismatch(
          "SubjectAltNames do", alternativeNames(before), alternativeNames(after), "san");
    }
  }

  private static ConfigException mismatch(String what, Object before, Object after, String key) {
    return new ConfigException(
        "Keystore %s not match: existing=%s, new=%s. Set ssl.allow.%s.changes=true to allow this"
            .formatted(what, before, after, key));
  }

  private static Set<String> subjects(List<X509Certificate> certificates) {
    Set<String> subjects = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    certificates.forEach(
        certificate -> subjects.add(certificate.getSubjectX500Principal().getName()));
    return subjects;
  }

  private static Set<String> alternativeNames(List<X509Certificate> certificates) {
    Set<String> names = new HashSet<>();
    for (X509Certificate certificate : certificates) {
      Collection<List<?>> certificateNames;
      try {
        certificateNames = certificate.getSubjectAlternativeNames();
      } catch (CertificateParsingException e) {
        throw new ConfigException("Keystore has a malformed certificate: " + e.getMessage());
      }
      for (List<?> name : certificateNames == null ? List.<List<?>>of() : certificateNames) {
        if (name.get(1) instanceof String text) {
          names.add(text);
        }
      }
    }
    return names;
  }
}
