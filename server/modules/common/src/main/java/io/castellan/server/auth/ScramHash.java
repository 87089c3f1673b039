package io.castellan.server.auth;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** A SCRAM mechanism and its hash functions (RFC 5802, RFC 7677). */
public enum ScramHash {
  /** SCRAM-SHA-256. */
  SHA_256("SCRAM-SHA-256", "SHA-256", "SHA256", 1),
  /** SCRAM-SHA-512. */
  SHA_512("SCRAM-SHA-512", "SHA-512", "SHA512", 2);

  private static final String CLIENT_KEY = "Client Key";
  private static final String SERVER_KEY = "Server Key";

  private final String mechanism;
  private final String digest;
  private final String algorithmSuffix;
  private final byte code;

  ScramHash(String mechanism, String digest, String algorithmSuffix, int code) {
    this.mechanism = mechanism;
    this.digest = digest;
    this.algorithmSuffix = algorithmSuffix;
    this.code = (byte) code;
  }

  /**
   * Returns the SASL mechanism name, which is also the key of the credential in a user's config.
   */
  public String mechanism() {
    return mechanism;
  }

  /** Returns the mechanism's code in the Kafka protocol (KIP-554). */
  public byte code() {
    return code;
  }

  /** Returns the mechanism with this name, or null. */
  public static @Nullable ScramHash forMechanismName(String mechanism) {
    for (ScramHash hash : values()) {
      if (hash.mechanism.equals(mechanism)) {
        return hash;
      }
    }
    return null;
  }

  /** Returns the mechanism with this protocol code, or null. */
  public static @Nullable ScramHash forCode(byte code) {
    for (ScramHash hash : values()) {
      if (hash.code == code) {
        return hash;
      }
    }
    return null;
  }

  /** Computes H(bytes) as defined in RFC 5802. */
  public byte[] hash(byte[] bytes) {
    try {
      return MessageDigest.getInstance(digest).digest(bytes);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Computes HMAC(key, text) as defined in RFC 5802. */
  public byte[] hmac(byte[] key, String text) {
    try {
      String algorithm = "Hmac" + algorithmSuffix;
      Mac mac = Mac.getInstance(algorithm);
      mac.init(new SecretKeySpec(key, algorithm));
      return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Computes the SaltedPassword with PBKDF2, which is deliberately slow. */
  public byte[] saltedPassword(String password, byte[] salt, int iterations) {
    try {
      int bits = hash(new byte[0]).length * Byte.SIZE;
      return SecretKeyFactory.getInstance("PBKDF2WithHmac" + algorithmSuffix)
          .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, bits))
          .getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Computes the ClientKey, with which a client proves that it knows the password. */
  public byte[] clientKey(byte[] saltedPassword) {
    return hmac(saltedPassword, CLIENT_KEY);
  }

  /** Derives the credential that a server stores for a salted password. */
  public ScramCredential credential(byte[] salt, byte[] saltedPassword, int iterations) {
    return new ScramCredential(
        salt, hash(clientKey(saltedPassword)), hmac(saltedPassword, SERVER_KEY), iterations);
  }

  static byte[] xor(byte[] left, byte[] right) {
    byte[] result = new byte[left.length];
    for (int i = 0; i < left.length; i++) {
      result[i] = (byte) (left[i] ^ right[i]);
    }
    return result;
  }
}
