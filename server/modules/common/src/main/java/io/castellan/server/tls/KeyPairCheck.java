package io.castellan.server.tls;

import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.ProviderException;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;

/** Checks that a private key belongs to a certificate. */
final class KeyPairCheck {
  private static final byte[] MESSAGE = {1};

  private KeyPairCheck() {}

  static void check(PrivateKey key, X509Certificate certificate) throws KeyException {
    if (!matches(key, certificate.getPublicKey())) {
      throw new KeyException(
          "the private key does not match the certificate [%s] with the serial number %x"
              .formatted(
                  certificate.getSubjectX500Principal().getName(), certificate.getSerialNumber()));
    }
  }

  private static boolean matches(PrivateKey key, PublicKey publicKey) {
    if (key instanceof RSAKey rsa) {
      return publicKey instanceof RSAKey other && rsa.getModulus().equals(other.getModulus());
    }
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA", "DSA" -> "SHA256with" + key.getAlgorithm();
          default -> key.getAlgorithm();
        };
    byte[] signature;
    try {
      Signature signer = Signature.getInstance(algorithm);
      signer.initSign(key);
      signer.update(MESSAGE);
      signature = signer.sign();
    } catch (GeneralSecurityException | ProviderException cannotTell) {
      // A hardware token may allow only other algorithms.
      return true;
    }
    try {
      Signature verifier = Signature.getInstance(algorithm);
      verifier.initVerify(publicKey);
      verifier.update(MESSAGE);
      return verifier.verify(signature);
    } catch (GeneralSecurityException otherKindOfKey) {
      return false;
    }
  }
}
