package io.castellan.server.tls;

import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The types of certificate key with which BoringSSL signs handshakes. The JDK has more: P-521,
 * EdDSA, RSASSA-PSS and DSA.
 */
enum BoringSslKeyType {
  /**
   * An RSA key. It signs with the rsa_pss_rsae schemes and, in TLS 1.2, also with the rsa_pkcs1
   * schemes, using SHA-256, SHA-384 or SHA-512.
   */
  RSA("_RSA_", Set.of(0x0804, 0x0805, 0x0806), Set.of(0x0401, 0x0501, 0x0601)),
  /** An ECDSA key on the P-256 curve, which signs with the TLS scheme ecdsa_secp256r1_sha256. */
  P_256("_ECDSA_", Set.of(0x0403), Set.of()),
  /** An ECDSA key on the P-384 curve, which signs with the TLS scheme ecdsa_secp384r1_sha384. */
  P_384("_ECDSA_", Set.of(0x0503), Set.of());

  private static final int MIN_RSA_BITS = 2048;
  private static final int MAX_RSA_BITS = 8192;

  private final String cipherSuiteInfix;

  // The field holds an immutable set from Set.of, so the warning does not apply.
  @SuppressWarnings("ImmutableEnumChecker")
  private final Set<Integer> schemes;

  // The field holds an immutable set from Set.of, so the warning does not apply.
  @SuppressWarnings("ImmutableEnumChecker")
  private final Set<Integer> tls12Schemes;

  BoringSslKeyType(String cipherSuiteInfix, Set<Integer> schemes, Set<Integer> tls12Schemes) {
    this.cipherSuiteInfix = cipherSuiteInfix;
    this.schemes = schemes;
    this.tls12Schemes = tls12Schemes;
  }

  /** Returns the type of a certificate's key, or null if BoringSSL does not support it. */
  static @Nullable BoringSslKeyType of(Certificate certificate) {
    PublicKey key = certificate.getPublicKey();
    if (key instanceof RSAPublicKey rsa && key.getAlgorithm().equals("RSA")) {
      int bits = rsa.getModulus().bitLength();
      return bits >= MIN_RSA_BITS && bits <= MAX_RSA_BITS ? RSA : null;
    }
    if (key instanceof ECPublicKey ec) {
      return switch (ec.getParams().getCurve().getField().getFieldSize()) {
        case 256 -> P_256;
        case 384 -> P_384;
        default -> null;
      };
    }
    return null;
  }

  /**
   * Returns whether a server whose certificate has this key type can use the given TLS 1.2 cipher
   * suite.
   */
  boolean supportsCipherSuite(String cipherSuite) {
    return cipherSuite.contains(cipherSuiteInfix);
  }

  /**
   * Returns whether a key of this type can sign with one of the signature schemes that a client
   * offers.
   */
  boolean canSignFor(ClientHello hello, boolean tls13) {
    return hello.signatureSchemes().stream()
        .anyMatch(scheme -> schemes.contains(scheme) || (!tls13 && tls12Schemes.contains(scheme)));
  }

  /**
   * Returns whether a client offers every signature scheme that BoringSSL uses with this key type.
   *
   * @param tls12 whether TLS 1.2 is enabled. Otherwise the JDK does not offer its schemes
   */
  boolean areAllSchemesOfferedBy(ClientHello hello, boolean tls12) {
    return hello.signatureSchemes().containsAll(schemes)
        && (!tls12 || hello.signatureSchemes().containsAll(tls12Schemes));
  }
}
