package io.castellan.server.config.dynamic;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts the passwords in a broker's dynamic config in ZooKeeper, as Apache Kafka
 * does (KIP-226). Thread-safe, but calls take milliseconds.
 *
 * @param encoder the encoder for the current secret, or null if there is none
 * @param oldEncoder the encoder for the previous secret, or null if there is none
 * @param isPlain whether passwords are stored as they are, as in a KRaft metadata log
 */
public record DynamicConfigPasswordCipher(
    @Nullable PasswordEncoder encoder, @Nullable PasswordEncoder oldEncoder, boolean isPlain) {

  private static final List<String> NAMES =
      ConfigTable.broker().keys().stream()
          .filter(key -> key.isSensitive() && !key.isReadOnly())
          .map(ConfigKey::name)
          .toList();

  /**
   * Reads the secrets from server.properties.
   *
   * @throws ConfigException if an algorithm is not supported
   */
  public static DynamicConfigPasswordCipher of(Settings file) {
    return new DynamicConfigPasswordCipher(
        PasswordEncoder.of(file, "password.encoder.secret"),
        PasswordEncoder.of(file, "password.encoder.old.secret"),
        false);
  }

  /** Returns the cipher for a broker's metadata store. */
  public static DynamicConfigPasswordCipher of(BrokerConfig config) {
    return config.kraft() == null
        ? of(config.settings())
        : new DynamicConfigPasswordCipher(null, null, true);
  }

  /** Returns whether a secret is configured, which is required to store passwords in ZooKeeper. */
  public boolean hasSecret() {
    return encoder != null;
  }

  /**
   * Returns whether a key holds a password. Keys are matched by suffix, as in Apache Kafka, so a
   * password with a missing or wrong listener prefix is still encrypted.
   */
  public boolean isPassword(String name) {
    return !isPlain && NAMES.stream().anyMatch(name::endsWith);
  }

  /**
   * Decrypts the passwords in a stored config.
   *
   * @param unreadable receives the keys that cannot be decrypted, which are left out of the result
   */
  public Map<String, String> decode(Map<String, String> stored, Consumer<String> unreadable) {
    Map<String, String> plain = new TreeMap<>();
    stored.forEach((name, value) -> {
      String decoded = isPassword(name) ? decode(value) : value;
      if (decoded == null) {
        unreadable.accept(name);
      } else {
        plain.put(name, decoded);
      }
    });
    return plain;
  }

  private @Nullable String decode(String value) {
    String decoded = encoder == null ? null : encoder.decode(value);
    return decoded == null && oldEncoder != null ? oldEncoder.decode(value) : decoded;
  }

  /**
   * Encrypts the passwords in a config for storage.
   *
   * @param plain the config with plaintext passwords
   * @param stored the currently stored config; unchanged passwords keep their ciphertext
   * @throws ConfigException if there are passwords but no secret
   */
  public Map<String, String> encode(Map<String, String> plain, Map<String, String> stored) {
    Map<String, String> encoded = new TreeMap<>();
    plain.forEach((name, value) -> {
      String storedValue = stored.get(name);
      if (!isPassword(name)) {
        encoded.put(name, value);
      } else if (value.equals(storedValue)) {
        // This password could not be decrypted when it was read, so it is still ciphertext.
        // Store it unchanged.
        encoded.put(name, storedValue);
      } else if (encoder == null) {
        throw new ConfigException("Password encoder secret not configured");
      } else {
        encoded.put(
            name,
            storedValue != null && value.equals(encoder.decode(storedValue))
                ? storedValue
                : encoder.encode(value));
      }
    });
    return encoded;
  }

  /**
   * Returns the stored config with any password that was encrypted with {@code
   * password.encoder.old.secret} re-encrypted with the current secret.
   */
  public Map<String, String> reencrypt(Map<String, String> stored) {
    if (encoder == null || oldEncoder == null) {
      return stored;
    }
    Map<String, String> reencrypted = new TreeMap<>(stored);
    for (Map.Entry<String, String> entry : reencrypted.entrySet()) {
      if (isPassword(entry.getKey()) && encoder.decode(entry.getValue()) == null) {
        String password = oldEncoder.decode(entry.getValue());
        if (password != null) {
          entry.setValue(encoder.encode(password));
        }
      }
    }
    return reencrypted;
  }
}
