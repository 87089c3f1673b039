package io.castellan.server.config;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Validates the names of message digest algorithms. */
final class DigestAlgorithmValidator {
  private DigestAlgorithmValidator() {}

  /**
   * Returns the algorithm name if the JVM supports it.
   *
   * @throws ConfigException if it does not
   */
  static String requireAvailable(String key, String algorithm) {
    try {
      MessageDigest.getInstance(algorithm);
      return algorithm;
    } catch (NoSuchAlgorithmException e) {
      throw new ConfigException(
          key
              + ": "
              + algorithm
              + " is not a digest algorithm that this JVM supports. Use one such as SHA1 or"
              + " SHA-256");
    }
  }
}
