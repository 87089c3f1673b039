package io.castellan.server.objectstore;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** The RSA key pairs that encrypt data keys. New objects use the active pair. */
public final class KeyRing {
  private static final OAEPParameterSpec PADDING =
      new OAEPParameterSpec(
          "SHA3-512", "MGF1", MGF1ParameterSpec.SHA3_512, PSource.PSpecified.DEFAULT);

  private final String activeId;
  private final Map<String, KeyPair> pairs;

  /**
   * A data key as the manifest has it.
   *
   * @param dataKey the key pair's id, a colon, and the encrypted key in Base64
   * @param aad the additional authenticated data in Base64
   */
  public record Wrapped(String dataKey, String aad) {}

  public KeyRing(String activeId, Map<String, KeyPair> pairs) {
    this.activeId = activeId;
    this.pairs = pairs;
  }

  public static PublicKey publicKey(String pem) throws GeneralSecurityException {
    return KeyFactory.getInstance("RSA").generatePublic(new X509EncodedKeySpec(content(pem)));
  }

  public static PrivateKey privateKey(String pem) throws GeneralSecurityException {
    return KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(content(pem)));
  }

  private static byte[] content(String pem) {
    Matcher block = Pattern.compile("-----BEGIN [^-]+-----([^-]*)-----END").matcher(pem);
    return Base64.getMimeDecoder().decode(block.find() ? block.group(1) : "");
  }

  public Wrapped wrap(DataKey key) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding");
    cipher.init(Cipher.ENCRYPT_MODE, pair(activeId).getPublic(), PADDING);
    Base64.Encoder base64 = Base64.getEncoder();
    return new Wrapped(
        activeId + ":" + base64.encodeToString(cipher.doFinal(key.secret())),
        base64.encodeToString(key.aad()));
  }

  public DataKey unwrap(Wrapped wrapped) throws GeneralSecurityException {
    String text = wrapped.dataKey();
    int colon = text.indexOf(':');
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding");
    cipher.init(
        Cipher.DECRYPT_MODE, pair(text.substring(0, Math.max(colon, 0))).getPrivate(), PADDING);
    Base64.Decoder base64 = Base64.getDecoder();
    return new DataKey(
        cipher.doFinal(base64.decode(text.substring(colon + 1))), base64.decode(wrapped.aad()));
  }

  private KeyPair pair(String id) throws GeneralSecurityException {
    KeyPair pair = pairs.get(id);
    if (pair == null) {
      throw new GeneralSecurityException("rsm.config.encryption.key.pairs does not have " + id);
    }
    return pair;
  }
}
