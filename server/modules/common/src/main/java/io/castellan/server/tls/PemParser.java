package io.castellan.server.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Parses the keys and certificates in PEM text, ignoring any text between the blocks (RFC 7468).
 */
final class PemParser {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----");

  private static final Pattern END = Pattern.compile("-----END [^-]+-----");

  /**
   * The algorithms to try when decoding a private key, because the PEM header does not say which
   * one the key uses.
   */
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "DSA", "EdDSA");

  private PemParser() {}

  /** Parses all certificates in the PEM text, in the order in which they appear. */
  static List<X509Certificate> certificates(String text)
      throws IOException, GeneralSecurityException {
    int last = text.lastIndexOf("-----BEGIN");
    if (last >= 0 && !END.matcher(text).find(last)) {
      // Ignoring the block would drop an intermediate or a trusted CA from a half-written file.
      throw new IOException("the last block has no END line, so the text is incomplete");
    }
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> certificates = new ArrayList<>();
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      if (block.group(1).endsWith("CERTIFICATE")) {
        certificates.add(
            (X509Certificate)
                factory.generateCertificate(new ByteArrayInputStream(bytes(block.group(2)))));
      }
    }
    if (certificates.isEmpty()) {
      throw new IOException(
          "no certificate found; a -----BEGIN CERTIFICATE----- block is required");
    }
    return certificates;
  }

  /**
   * Returns the first private key.
   *
   * @param password the password of an encrypted key, or empty
   */
  static PrivateKey privateKey(String text, String password)
      throws IOException, GeneralSecurityException {
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      switch (block.group(1)) {
        case "PRIVATE KEY" -> {
          return key(new PKCS8EncodedKeySpec(bytes(block.group(2))));
        }
        case "ENCRYPTED PRIVATE KEY" -> {
          return key(decrypt(bytes(block.group(2)), password));
        }
        case "RSA PRIVATE KEY" -> {
          return key(TraditionalKeys.rsa(bytes(block.group(2))));
        }
        case "EC PRIVATE KEY" -> {
          return key(TraditionalKeys.ec(bytes(block.group(2))));
        }
        default -> {
          if (block.group(1).endsWith("PRIVATE KEY")) {
            throw new IOException(
                block.group(1)
                    + " is not supported; convert it to PKCS #8 with openssl pkcs8 -topk8");
          }
        }
      }
    }
    if (text.contains("Proc-Type: 4,ENCRYPTED")) {
      throw new IOException(
          "the key has OpenSSL's legacy encryption; convert it to PKCS #8 with openssl pkcs8 -topk8");
    }
    throw new IOException("no private key found; a -----BEGIN PRIVATE KEY----- block is required");
  }

  /** Returns a certificate as a PEM block. */
  static String format(X509Certificate certificate) {
    try {
      return block("CERTIFICATE", certificate.getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("A parsed certificate has no encoding", e);
    }
  }

  static String block(String label, byte[] contents) {
    String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(contents);
    return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
  }

  private static byte[] bytes(String base64) throws IOException {
    try {
      return Base64.getMimeDecoder().decode(base64);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid Base64: " + e.getMessage(), e);
    }
  }

  private static PKCS8EncodedKeySpec decrypt(byte[] encrypted, String password)
      throws IOException, GeneralSecurityException {
    EncryptedPrivateKeyInfo info;
    try {
      info = new EncryptedPrivateKeyInfo(encrypted);
    } catch (IOException e) {
      // The JDK lacks PBES2 with Triple DES, which is the default of openssl req.
      throw new IOException(
          "the key is damaged, or its cipher is not supported; convert it with openssl pkcs8 -topk8 -v2 aes256");
    }
    AlgorithmParameters parameters = info.getAlgParameters();
    // With PBES2 (PKCS #5 v2), the name of the actual encryption scheme is stored in the algorithm
    // parameters.
    String scheme =
        info.getAlgName().equals("PBES2") && parameters != null
            ? parameters.toString()
            : info.getAlgName();
    Cipher cipher = Cipher.getInstance(scheme);
    cipher.init(
        Cipher.DECRYPT_MODE,
        SecretKeyFactory.getInstance(scheme).generateSecret(new PBEKeySpec(password.toCharArray())),
        parameters);
    try {
      return info.getKeySpec(cipher);
    } catch (InvalidKeySpecException e) {
      throw new IOException("wrong password", e);
    }
  }

  private static PrivateKey key(PKCS8EncodedKeySpec spec) throws GeneralSecurityException {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(spec);
      } catch (InvalidKeySpecException e) {
        // The key does not use this algorithm, so try the next one.
      }
    }
    throw new InvalidKeySpecException("the private key uses an unsupported algorithm");
  }
}
