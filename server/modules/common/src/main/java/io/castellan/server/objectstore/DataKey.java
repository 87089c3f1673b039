package io.castellan.server.objectstore;

import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The AES-GCM key of a segment or of a backup. Each piece is encrypted by itself, and stored as a
 * random IV, the ciphertext and the tag.
 */
public final class DataKey {
  private static final int KEY_BYTES = 32;
  private static final int IV_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The number of bytes that encryption adds. */
  public static final int OVERHEAD = IV_BYTES + TAG_BYTES;

  private final SecretKeySpec key;
  private final byte[] aad;

  DataKey(byte[] secret, byte[] aad) {
    this.key = new SecretKeySpec(secret, "AES");
    this.aad = aad;
  }

  public static DataKey generate() {
    return new DataKey(random(KEY_BYTES), random(KEY_BYTES));
  }

  byte[] secret() {
    return key.getEncoded();
  }

  byte[] aad() {
    return aad;
  }

  public byte[] encrypt(byte[] plain) throws GeneralSecurityException {
    byte[] stored = Arrays.copyOf(random(IV_BYTES), plain.length + OVERHEAD);
    cipher(Cipher.ENCRYPT_MODE, stored, 0).doFinal(plain, 0, plain.length, stored, IV_BYTES);
    return stored;
  }

  /** Decrypts a range in place, and returns the length of the plaintext, which starts there too. */
  public int decrypt(byte[] stored, int from, int length) throws GeneralSecurityException {
    if (length < OVERHEAD) {
      throw new GeneralSecurityException("the ciphertext is too short");
    }
    return cipher(Cipher.DECRYPT_MODE, stored, from)
        .doFinal(stored, from + IV_BYTES, length - IV_BYTES, stored, from);
  }

  private Cipher cipher(int mode, byte[] stored, int from) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, stored, from, IV_BYTES));
    cipher.updateAAD(aad);
    return cipher;
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    RANDOM.nextBytes(bytes);
    return bytes;
  }
}
