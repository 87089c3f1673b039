package io.castellan.server.tls;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TlsStore;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A private key with its certificate chain, for tools that prepare a server's files. Every problem
 * is a {@link ConfigException}.
 *
 * @param chain the key's certificate, and then each one's issuer
 */
public record TlsIdentity(PrivateKey key, List<X509Certificate> chain) {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;

  /** Reads the only key of a store, and checks that it belongs to its certificate. */
  public static TlsIdentity read(TlsStore store) {
    KeyStore.PrivateKeyEntry entry = KeyStoreLoader.onlyKey(store);
    return new TlsIdentity(
        entry.getPrivateKey(),
        Stream.of(entry.getCertificateChain()).map(X509Certificate.class::cast).toList());
  }

  /** Reads the certificates of a trust store, and no key that it may also hold. */
  public static List<X509Certificate> readTrusted(TlsStore store) {
    KeyStore trusted = KeyStoreLoader.trustStore(store);
    List<X509Certificate> certificates = new ArrayList<>();
    try {
      for (String alias : Collections.list(trusted.aliases())) {
        if (trusted.getCertificate(alias) instanceof X509Certificate certificate) {
          certificates.add(certificate);
        }
      }
    } catch (KeyStoreException e) {
      throw new IllegalStateException("A loaded store cannot be listed", e);
    }
    return certificates;
  }

  public static String formatCertificates(List<X509Certificate> certificates) {
    return certificates.stream().map(PemParser::format).collect(Collectors.joining());
  }

  /** Returns the unencrypted key and the chain, as a PEM key store. */
  public String pem() {
    return PemParser.block("PRIVATE KEY", key.getEncoded()) + formatCertificates(chain);
  }

  public X509Certificate certificate() {
    return chain.get(0);
  }

  /** Returns when the first certificate of the chain expires. */
  public Instant expiry() {
    return Collections.min(chain.stream().map(each -> each.getNotAfter().toInstant()).toList());
  }

  /** Returns when the chain expires, or before that the authorities that it leads to. */
  public Instant trustedUntil(List<X509Certificate> authorities) {
    return Collections.min(chain.stream().map(each -> trustedUntil(each, authorities)).toList());
  }

  /** An authority that was renewed with its key has several certificates, of which one suffices. */
  private static Instant trustedUntil(
      X509Certificate certificate, List<X509Certificate> authorities) {
    List<X509Certificate> issuers =
        authorities.stream()
            .filter(each -> isValidNow(each) && hasIssued(each, certificate))
            .toList();
    List<X509Certificate> others =
        authorities.stream().filter(each -> !issuers.contains(each)).toList();
    Instant own = certificate.getNotAfter().toInstant();
    return issuers.stream()
        .map(issuer -> trustedUntil(issuer, others))
        .max(Instant::compareTo)
        .filter(own::isAfter)
        .orElse(own);
  }

  private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException anotherKey) {
      return false;
    }
  }

  /**
   * Checks that clients with these authorities accept this identity from a server of that name.
   *
   * @param source starts the error message
   */
  public void checkServes(String source, String host, List<X509Certificate> authorities) {
    try {
      for (X509Certificate certificate : chain) {
        if (!isValidNow(certificate)) {
          throw new CertificateException(
              "the certificate [%s] is valid only from %s until %s"
                  .formatted(
                      certificate.getSubjectX500Principal(),
                      certificate.getNotBefore().toInstant(),
                      certificate.getNotAfter().toInstant()));
        }
      }
      checkName(host);
      checkUsage();
      checkChain(authorities);
    } catch (IOException | GeneralSecurityException e) {
      throw new ConfigException(source + ": " + e.getMessage());
    }
  }

  /** The common name does not count, because browsers and Go's clients ignore it. */
  private void checkName(String host) throws CertificateException {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    Collection<List<?>> alternatives = certificate().getSubjectAlternativeNames();
    List<String> names = new ArrayList<>();
    for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
      int type = (Integer) alternative.get(0);
      if (alternative.get(1) instanceof String name && (type == DNS_NAME || type == IP_ADDRESS)) {
        boolean matches =
            address == null
                ? name.equalsIgnoreCase(host)
                    || name.equalsIgnoreCase(host.replaceFirst("^[^.]+(?=\\..+\\.)", "*"))
                : type == IP_ADDRESS
                    && Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(name));
        if (matches) {
          return;
        }
        names.add((type == DNS_NAME ? "DNS:" : "IP:") + name);
      }
    }
    throw new CertificateException(
        "the certificate is not for " + host + ". Its subject alternative names are " + names);
  }

  /** The JDK skips this for a certificate that is trusted directly, but other clients do not. */
  private void checkUsage() throws CertificateException {
    List<String> purposes = certificate().getExtendedKeyUsage();
    if (purposes != null && !purposes.contains("1.3.6.1.5.5.7.3.1")) {
      throw new CertificateException("the certificate's extended key usage lacks serverAuth");
    }
    boolean[] usage = certificate().getKeyUsage();
    if (usage != null && !usage[0]) {
      throw new CertificateException("the certificate's key usage lacks digitalSignature");
    }
    if (key.getAlgorithm().equals("DSA")
        || (key instanceof RSAKey rsa && rsa.getModulus().bitLength() < 2048)) {
      throw new CertificateException(
          "many clients reject this key. Use EC, or RSA with at least 2048 bits");
    }
  }

  private void checkChain(List<X509Certificate> authorities)
      throws IOException, GeneralSecurityException {
    List<X509Certificate> valid = authorities.stream().filter(TlsIdentity::isValidNow).toList();
    if (valid.isEmpty()) {
      throw new CertificateException(
          "the authority's certificate has expired, or is not valid yet");
    }
    try {
      TlsChecks.trustManager(valid)
          .checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
    } catch (CertificateException e) {
      throw new CertificateException(
          "the chain ends with the issuer [%s], and does not lead to a valid authority (%s). Check the authority, and add any intermediate certificates"
              .formatted(
                  chain.get(chain.size() - 1).getIssuerX500Principal(),
                  Objects.requireNonNullElse(e.getCause(), e).getMessage()),
          e);
    }
  }

  private static boolean isValidNow(X509Certificate certificate) {
    Instant now = Instant.now();
    return !now.isBefore(certificate.getNotBefore().toInstant())
        && !now.isAfter(certificate.getNotAfter().toInstant());
  }

  /** Returns a description without the key. */
  @Override
  public String toString() {
    return certificate().getSubjectX500Principal().toString();
  }
}
