package io.castellan.server.copy.backup;

import com.fasterxml.jackson.databind.DeserializationFeature;
import io.castellan.server.copy.backup.BackupManifest.Blob;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The objects of a series of backups: {@code manifests/NUMBER-CRC.json}, and {@code
 * data/NUMBER/RANDOM} with the blobs. Everything is checked as it is read.
 */
final class BackupStore {
  /** Small blobs share an object of about this size, because a store charges for each request. */
  static final int OBJECT_BYTES = 16 << 20;

  private static final int MAX_MANIFEST_BYTES = 256 << 20;
  private static final Pattern DATA = Pattern.compile("data/\\d{9}/[0-9a-f-]{36}");
  private static final Pattern MANIFEST = Pattern.compile("manifests/\\d{9}-[0-9a-f]{8}\\.json");

  private final ObjectStore store;
  private final String prefix;

  BackupStore(ObjectStore store, String prefix) {
    this.store = store;
    this.prefix = prefix;
  }

  /** Returns the keys of the manifests, the newest first. */
  List<String> manifests() throws IOException {
    return store.list(prefix + "manifests/").stream()
        .map(key -> key.substring(prefix.length()))
        .filter(MANIFEST.asMatchPredicate())
        .sorted(Comparator.reverseOrder())
        .toList();
  }

  List<String> dataKeys() throws IOException {
    return store.list(prefix + "data/").stream()
        .map(key -> key.substring(prefix.length()))
        .filter(DATA.asMatchPredicate())
        .toList();
  }

  static int numberOf(String manifestKey) {
    return Integer.parseInt(
        manifestKey.substring(manifestKey.indexOf('/') + 1, manifestKey.indexOf('-')));
  }

  private static String manifestKey(int number, byte[] json) {
    return String.format(
        Locale.ROOT, "manifests/%09d-%08x.json", number, crc(Unpooled.wrappedBuffer(json)));
  }

  static String newDataKey(int number) {
    return String.format(Locale.ROOT, "data/%09d/%s", number, UUID.randomUUID());
  }

  BackupManifest manifest(String key) throws IOException {
    byte[] json = store.get(prefix + key, MAX_MANIFEST_BYTES);
    if (!key.equals(manifestKey(numberOf(key), json))) {
      throw damaged(key);
    }
    int format = parse(json, Header.class).format;
    if (format != BackupManifest.FORMAT) {
      throw new IOException(
          prefix
              + key
              + " in "
              + store
              + " has format "
              + format
              + ", which needs a later release of Castellan");
    }
    return parse(json, BackupManifest.class);
  }

  private record Header(int format) {}

  static <T> T parse(byte[] json, Class<T> type) throws IOException {
    return JsonMappers.DEFAULT
        .readerFor(type)
        .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .readValue(json);
  }

  /** Returns the manifest's key. */
  String put(BackupManifest manifest) throws IOException {
    byte[] json = JsonMappers.DEFAULT.writeValueAsBytes(manifest);
    if (json.length > MAX_MANIFEST_BYTES) {
      throw new IOException(
          "The manifest would be too large to read. Back up the topics in several parts, with --topic");
    }
    String key = manifestKey(manifest.number(), json);
    put(key, json);
    return key;
  }

  void put(String key, byte[] content) throws IOException {
    store.put(prefix + key, content, UploadThrottle.NONE);
  }

  ByteBuf read(Blob blob) throws IOException {
    return read(List.of(blob)).get(0);
  }

  /** Reads ascending blobs of one object with one request. */
  List<ByteBuf> read(List<Blob> blobs) throws IOException {
    Blob first = blobs.get(0);
    Blob last = blobs.get(blobs.size() - 1);
    byte[] range = new byte[last.position() + last.length() - first.position()];
    store.read(prefix + first.key(), first.position(), ByteBuffer.wrap(range));
    List<ByteBuf> contents = new ArrayList<>();
    for (Blob blob : blobs) {
      ByteBuf content =
          Unpooled.wrappedBuffer(range, blob.position() - first.position(), blob.length());
      if (crc(content) != blob.crc()) {
        throw damaged(blob.key());
      }
      contents.add(content);
    }
    return contents;
  }

  static int crc(ByteBuf content) {
    CRC32C crc = new CRC32C();
    crc.update(content.nioBuffer());
    return (int) crc.getValue();
  }

  private IOException damaged(String key) {
    return new IOException(
        prefix + key + " in " + store + " is damaged: its checksum does not match");
  }

  @Override
  public String toString() {
    return prefix.isEmpty() ? store.toString() : prefix + " in " + store;
  }
}
