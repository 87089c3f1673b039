package io.castellan.server.copy.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectReader;
import io.castellan.server.config.ConfigException;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.KeyRing;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.RSAPublicKeySpec;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Compresses and encrypts metadata. An envelope is JSON with a {@code format}, so that release 0.4
 * refuses it by name. As in tiered storage, it carries its AES key, encrypted with an RSA key. The
 * AES key of an index also encrypts its extents.
 */
public final class BackupCodec {
  public static final BackupCodec PLAIN = new BackupCodec(null);

  private static final int MAX_KEY_FILE_BYTES = 1 << 16;

  @SuppressWarnings("ArrayRecordComponent") // Jackson streams it as Base64.
  private record Envelope(
      int format, KeyRing.@Nullable Wrapped encryption, byte @Nullable [] body) {}

  private record Keys(String id, KeyRing ring, DataKey own, KeyRing.Wrapped wrapped) {}

  /** An envelope's content. In format 1, that is the whole object. */
  public record Opened(int format, InputStream json, @Nullable DataKey key) {
    public <T> T as(Class<T> type) throws IOException {
      return reader(type).readValue(json);
    }
  }

  private final @Nullable Keys keys;
  private final Map<KeyRing.Wrapped, DataKey> unwrapped = new HashMap<>();

  private BackupCodec(@Nullable Keys keys) {
    this.keys = keys;
  }

  public static BackupCodec encrypting(Path keyFile) {
    try (InputStream in = Files.newInputStream(keyFile)) {
      if (!(KeyRing.privateKey(new String(in.readNBytes(MAX_KEY_FILE_BYTES), UTF_8))
          instanceof RSAPrivateCrtKey secret)) {
        throw new GeneralSecurityException("no public exponent");
      }
      var open =
          KeyFactory.getInstance("RSA")
              .generatePublic(
                  new RSAPublicKeySpec(secret.getModulus(), secret.getPublicExponent()));
      String id =
          HexFormat.of()
              .formatHex(MessageDigest.getInstance("SHA-256").digest(open.getEncoded()), 0, 8);
      KeyRing ring = new KeyRing(id, Map.of(id, new KeyPair(open, secret)));
      DataKey own = DataKey.generate();
      return new BackupCodec(new Keys(id, ring, own, ring.wrap(own)));
    } catch (IOException e) {
      throw new ConfigException(
          "Cannot read --encryption-key "
              + keyFile
              + ": "
              + (Files.exists(keyFile)
                  ? "it is not a file that this user may read"
                  : "there is no such file"));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new ConfigException(
          keyFile
              + " is not an RSA private key of at least 2048 bits, in PKCS #8 without a password. Create one with: openssl genpkey -algorithm RSA -out FILE");
    }
  }

  static ObjectReader reader(Class<?> type) {
    return JsonMappers.DEFAULT
        .readerFor(type)
        .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  }

  public byte[] seal(Object value) throws IOException {
    var body = new ByteArrayOutputStream();
    JsonMappers.DEFAULT.writeValue(new GZIPOutputStream(body), value);
    return JsonMappers.DEFAULT.writeValueAsBytes(
        new Envelope(
            BackupManifest.FORMAT,
            keys == null ? null : keys.wrapped,
            encrypt(body.toByteArray())));
  }

  /** A wrong key or a later format is no damage, so that no command goes on without the object. */
  Opened open(byte[] stored, String name) throws IOException {
    Envelope envelope = reader(Envelope.class).readValue(stored);
    if (envelope.format > BackupManifest.FORMAT) {
      throw new IOException(
          name + " has format " + envelope.format + ", which needs a later release of Castellan");
    }
    try {
      DataKey key = unwrap(envelope.encryption, name);
      byte[] body = envelope.body;
      if (body == null) {
        if (key != null || envelope.format != LegacyManifest.FORMAT) {
          throw new BackupDamageException(name + " is damaged: it has no body");
        }
        return new Opened(envelope.format, new ByteArrayInputStream(stored), null);
      }
      int length = key == null ? body.length : key.decrypt(body, 0, body.length);
      return new Opened(
          BackupManifest.FORMAT,
          new GZIPInputStream(new ByteArrayInputStream(body, 0, length)),
          key);
    } catch (GeneralSecurityException e) {
      throw new BackupDamageException(name + " is damaged: it was changed after it was encrypted");
    }
  }

  private @Nullable DataKey unwrap(KeyRing.@Nullable Wrapped wrapped, String name)
      throws IOException, GeneralSecurityException {
    if (wrapped == null) {
      if (keys != null) {
        throw new IOException(
            name
                + " is not encrypted. Leave out --encryption-key, or begin encrypted backups in a new location");
      }
      return null;
    }
    String id = wrapped.dataKey().split(":", 2)[0];
    if (keys == null || !keys.id.equals(id)) {
      throw new IOException(
          name
              + " is encrypted with key "
              + id
              + (keys == null
                  ? ". Give that key with --encryption-key"
                  : ", but --encryption-key has key " + keys.id));
    }
    if (!unwrapped.containsKey(wrapped)) {
      unwrapped.put(wrapped, keys.ring.unwrap(wrapped));
    }
    return unwrapped.get(wrapped);
  }

  byte[] encrypt(byte[] plain) throws IOException {
    try {
      return keys == null ? plain : keys.own.encrypt(plain);
    } catch (GeneralSecurityException e) {
      throw new IOException("Cannot encrypt: " + e.getMessage(), e);
    }
  }
}
