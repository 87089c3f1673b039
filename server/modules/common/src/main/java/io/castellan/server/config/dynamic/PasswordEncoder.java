package io.castellan.server.config.dynamic;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Settings;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.KeySpec;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts passwords for storage in ZooKeeper in Apache Kafka's format: {@code name:value} pairs
 * with everything needed for decryption except the secret. Thread-safe. Each call deliberately
 * takes milliseconds, to slow down guessing.
 *
 * <p>The format follows KIP-226 and the output of the tools of Apache Kafka 2.7.2 and 3.4.1.
 *
 * @param secret the secret that keys are derived from
 * @param keyFactory the key derivation algorithm
 * @param cipher the cipher algorithm
 * @param keyBits the key length
 * @param iterations the key derivation's iteration count
 */
record PasswordEncoder(
    String secret, String keyFactory, String cipher, int keyBits, int iterations) {
  private static final int SALT_BYTES = 256;
  private static final String KEY_FACTORY = "PBKDF2WithHmacSHA512";

  /**
   * The maximum iteration count accepted in a stored password, so that a value written to ZooKeeper
   * cannot occupy a thread for hours.
   */
  private static final int MAX_ITERATIONS = 10_000_000;

  private static final SecureRandom RANDOM = new SecureRandom();

  /**
   * Creates an encoder from the {@code password.encoder.*} keys.
   *
   * @param secretKey the config key that holds the secret
   * @return null if no secret is configured
   * @throws ConfigException if an algorithm is not supported
   */
  static @Nullable PasswordEncoder of(Settings settings, String secretKey) {
    String secret = settings.text(secretKey);
    if (secret == null || secret.isEmpty()) {
      return null;
    }
    String keyFactory = settings.getString("password.encoder.keyfactory.algorithm");
    String cipher = settings.getText("password.encoder.cipher.algorithm");
    try {
      Cipher.getInstance(cipher);
    } catch (GeneralSecurityException e) {
      throw unsupportedAlgorithm("cipher", cipher);
    }
    try {
      SecretKeyFactory.getInstance(keyFactory == null ? KEY_FACTORY : keyFactory);
    } catch (NoSuchAlgorithmException e) {
      throw unsupportedAlgorithm("keyfactory", keyFactory);
    }
    return new PasswordEncoder(
        secret,
        keyFactory == null ? KEY_FACTORY : keyFactory,
        cipher,
        settings.getInt("password.encoder.key.length"),
        settings.getInt("password.encoder.iterations"));
  }

  private static ConfigException unsupportedAlgorithm(String kind, @Nullable String name) {
    return new ConfigException(
        "password.encoder."
            + kind
            + ".algorithm: "
            + name
            + " is not supported by this JVM. Use another algorithm, or remove the key to use the"
            + " default");
  }

  /**
   * Encrypts a password.
   *
   * @throws ConfigException if the cipher does not support the configured key length
   */
  String encode(String password) {
    byte[] salt = new byte[SALT_BYTES];
    RANDOM.nextBytes(salt);
    Map<String, String> parts = new LinkedHashMap<>();
    try {
      Cipher encrypting = Cipher.getInstance(cipher);
      encrypting.init(Cipher.ENCRYPT_MODE, key(keyFactory, cipher, keyBits, salt, iterations));
      byte[] encrypted = encrypting.doFinal(password.getBytes(StandardCharsets.UTF_8));
      parts.put("keyFactoryAlgorithm", keyFactory);
      parts.put("cipherAlgorithm", cipher);
      parts.put("keyLength", Integer.toString(keyBits));
      parts.put("salt", text(salt));
      parts.put("iterations", Integer.toString(iterations));
      parts.put("encryptedPassword", text(encrypted));
      parts.put("passwordLength", Integer.toString(password.length()));
      AlgorithmParameters used = encrypting.getParameters();
      if (isGcm(cipher)) {
        GCMParameterSpec gcm = used.getParameterSpec(GCMParameterSpec.class);
        parts.put("initializationVector", text(gcm.getIV()));
        parts.put("authenticationTagLength", Integer.toString(gcm.getTLen()));
      } else {
        parts.put(
            "initializationVector", text(used.getParameterSpec(IvParameterSpec.class).getIV()));
      }
    } catch (GeneralSecurityException e) {
      throw new ConfigException(
          "Cannot encrypt the password. Check the password.encoder keys (" + e.getMessage() + ")");
    }
    return parts.entrySet().stream()
        .map(part -> part.getKey() + ":" + part.getValue())
        .collect(Collectors.joining(","));
  }

  /** Decrypts a password. Returns null if it is corrupt or was encrypted with another secret. */
  @Nullable String decode(String encoded) {
    Map<String, String> parts = new LinkedHashMap<>();
    for (String part : encoded.split(",", -1)) {
      int colon = part.indexOf(':');
      if (colon > 0) {
        parts.put(part.substring(0, colon).trim(), part.substring(colon + 1).trim());
      }
    }
    try {
      int rounds = number(parts, "iterations");
      if (rounds > MAX_ITERATIONS) {
        return null;
      }
      String algorithm = part(parts, "cipherAlgorithm");
      byte[] vector = bytes(parts, "initializationVector");
      AlgorithmParameterSpec parameters =
          isGcm(algorithm)
              ? new GCMParameterSpec(number(parts, "authenticationTagLength"), vector)
              : new IvParameterSpec(vector);
      Cipher decrypting = Cipher.getInstance(algorithm);
      decrypting.init(
          Cipher.DECRYPT_MODE,
          key(
              part(parts, "keyFactoryAlgorithm"),
              algorithm,
              number(parts, "keyLength"),
              bytes(parts, "salt"),
              rounds),
          parameters);
      String password =
          new String(decrypting.doFinal(bytes(parts, "encryptedPassword")), StandardCharsets.UTF_8);
      // Check the decrypted password's length against the stored length, because about 1 in 256
      // decryptions with the wrong secret still has valid padding.
      return password.length() == number(parts, "passwordLength") ? password : null;
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      return null;
    }
  }

  private SecretKeySpec key(
      String keyFactory, String cipher, int keyBits, byte[] salt, int iterations)
      throws GeneralSecurityException {
    KeySpec spec = new PBEKeySpec(secret.toCharArray(), salt, iterations, keyBits);
    int slash = cipher.indexOf('/');
    return new SecretKeySpec(
        SecretKeyFactory.getInstance(keyFactory).generateSecret(spec).getEncoded(),
        slash < 0 ? cipher : cipher.substring(0, slash));
  }

  private static boolean isGcm(String cipher) {
    return cipher.startsWith("AES/GCM/");
  }

  private static String part(Map<String, String> parts, String name) {
    String part = parts.get(name);
    if (part == null) {
      throw new IllegalArgumentException("The encoded password is missing the field " + name);
    }
    return part;
  }

  private static int number(Map<String, String> parts, String name) {
    return Integer.parseInt(part(parts, name));
  }

  private static byte[] bytes(Map<String, String> parts, String name) {
    return Base64.getDecoder().decode(part(parts, name));
  }

  private static String text(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  /** Returns a description that does not include the secret. */
  @Override
  public String toString() {
    return "PasswordEncoder[keyFactory="
        + keyFactory
        + ", cipher="
        + cipher
        + ", keyBits="
        + keyBits
        + ", iterations="
        + iterations
        + "]";
  }
}
