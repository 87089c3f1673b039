package io.castellan.server.copy.store;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.list;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.store.BackupIndex.Extent;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.objectstore.ArchivedObjectException;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.MissingObjectException;
import io.castellan.server.objectstore.ObjectStore;
import io.castellan.server.objectstore.UploadThrottle;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads and writes the objects of a location. Everything is checked as it is read. */
public final class BackupStore {
  /**
   * Small extents share an object of about this size, because a store charges for each request.
   * Packing one takes up to three times its size.
   */
  public static final int OBJECT_BYTES =
      (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 14);

  private static final int MAX_METADATA_BYTES = 256 << 20;
  private static final int CACHED_EXTENTS = 100_000;

  /** One version of an index, with the key of its extents. */
  public record OpenIndex(String key, BackupIndex content, @Nullable DataKey dataKey) {
    public BackupKeys.Version version() {
      return requireNonNull(BackupKeys.versionOf(key));
    }
  }

  /** An extent's batches, or why they are lost. */
  public record Loaded(Extent extent, ByteBuf batches, @Nullable String damage) {}

  private final ObjectStore store;
  private final String prefix;
  private final BackupCodec codec;
  private final Map<String, OpenIndex> cache = new HashMap<>();
  private int cachedExtents;

  /** The objects that could not be read because they are archived. */
  private final Set<String> archived = new TreeSet<>();

  /** By id, the key of each index's highest version. */
  private @Nullable NavigableMap<String, String> indexKeys;

  public BackupStore(ObjectStore store, String prefix, BackupCodec codec) {
    this.store = store;
    this.prefix = prefix;
    this.codec = codec;
  }

  /** Returns sorted keys. An object and its copy count as one. */
  public List<String> list(String directory) throws IOException {
    return own(store.list(prefix + directory))
        .map(key -> key.replace(BackupKeys.COPY, ""))
        .distinct()
        .sorted()
        .toList();
  }

  private Stream<String> own(List<String> keys) {
    return keys.stream().map(key -> key.substring(prefix.length())).filter(BackupKeys::isOwn);
  }

  /** Returns the keys of the manifests, the newest first. */
  public List<String> manifests() throws IOException {
    return list(BackupKeys.MANIFESTS).stream().sorted(Comparator.reverseOrder()).toList();
  }

  static int numberOf(String manifestKey) {
    return BackupKeys.numberOf(manifestKey);
  }

  /** Throws a {@link BackupDamageException} if both its copies are lost. */
  public BackupManifest manifest(String key) throws IOException {
    BackupCodec.Opened opened = open(key);
    if (opened.format() != LegacyManifest.FORMAT) {
      return opened.as(BackupManifest.class);
    }
    List<String> indexes = new ArrayList<>(indexKeys().keySet());
    indexes.removeIf(id -> !BackupKeys.isLegacy(id) || numberOf(id) >= numberOf(key));
    indexes.add(requireNonNull(BackupKeys.versionOf(key)).id());
    return opened.as(LegacyManifest.class).toManifest(indexes);
  }

  /** Returns null, and gives the cause, if the manifest is lost. */
  public @Nullable BackupManifest manifest(String key, Consumer<String> onDamage)
      throws IOException {
    try {
      return manifest(key);
    } catch (BackupDamageException e) {
      onDamage.accept(String.valueOf(e.getMessage()));
      return null;
    }
  }

  /** Returns, by id, the keys of the indexes as they were last listed. */
  NavigableMap<String, String> indexKeys() throws IOException {
    return indexKeys == null ? listIndexes() : indexKeys;
  }

  public NavigableMap<String, String> listIndexes() throws IOException {
    NavigableMap<String, String> keys = new TreeMap<>();
    // In this order, because a prune writes the index before it deletes a manifest of format 1.
    for (String directory : List.of(BackupKeys.MANIFESTS, BackupKeys.INDEXES)) {
      list(directory).forEach(key -> keys.put(requireNonNull(BackupKeys.versionOf(key)).id(), key));
    }
    indexKeys = keys;
    return keys;
  }

  /** Returns an index, also if a prune has repacked it since it was listed. */
  public OpenIndex index(String id) throws IOException {
    try {
      return index(id, indexKeys());
    } catch (BackupDamageException e) {
      return index(id, listIndexes());
    }
  }

  /** Returns the version that a listing has. */
  public OpenIndex index(String id, Map<String, String> listing) throws IOException {
    String key = listing.get(id);
    if (key == null) {
      throw new BackupDamageException(missing(BackupKeys.INDEXES + id + ".*"));
    }
    OpenIndex index = cache.get(key);
    if (index == null) {
      BackupCodec.Opened opened = open(key);
      BackupIndex content;
      if (opened.format() == LegacyManifest.FORMAT) {
        content = opened.as(LegacyManifest.class).toIndex();
      } else if (key.startsWith(BackupKeys.INDEXES)) {
        content = opened.as(BackupIndex.class);
      } else {
        content = new BackupIndex(List.of(), null); // Release 0.4 ran beside a later one.
      }
      index = new OpenIndex(key, content, opened.key());
      // Nothing is evicted, because each scan would evict what the next one needs first.
      if (cachedExtents + content.extents().size() <= CACHED_EXTENTS) {
        cachedExtents += content.extents().size();
        cache.put(key, index);
      }
    }
    return index;
  }

  /** Returns whether a prune has replaced or deleted this version. */
  public boolean isOutdated(OpenIndex index) throws IOException {
    return !index.key.equals(listIndexes().get(index.version().id()));
  }

  public BackupCodec.Opened open(String key) throws IOException {
    byte[] stored;
    try {
      stored = checked(key, "");
    } catch (IOException first) {
      try {
        stored = checked(key, BackupKeys.COPY);
      } catch (BackupDamageException second) {
        throw first;
      }
    }
    return codec.open(stored, name(key));
  }

  private byte[] checked(String key, String copy) throws IOException {
    try {
      byte[] stored = store.get(prefix + key + copy, MAX_METADATA_BYTES);
      if (!key.endsWith(BackupKeys.suffix(crc(stored, 0, stored.length)))) {
        throw new BackupDamageException(damaged(key + copy));
      }
      return stored;
    } catch (MissingObjectException e) {
      throw new BackupDamageException(missing(key + copy));
    } catch (ArchivedObjectException e) {
      throw onArchived(key + copy);
    }
  }

  /** Checks both copies of a readable object. A kill can leave it without the second. */
  public void checkCopies(String key, Consumer<String> onDamage) throws IOException {
    for (String copy : List.of("", BackupKeys.COPY)) {
      try {
        checked(key, copy);
      } catch (BackupDamageException e) {
        if (copy.isEmpty() || !list(key + copy).isEmpty()) {
          onDamage.accept(
              e.getMessage()
                  + ". Nothing is lost: replace it with a copy of "
                  + prefix
                  + key
                  + (copy.isEmpty() ? BackupKeys.COPY : ""));
        }
      }
    }
  }

  public static <T> T parse(byte[] json, Class<T> type) throws IOException {
    return BackupCodec.reader(type).readValue(json);
  }

  /** Stores a manifest, an index or a marker, and returns its key. */
  public String putMetadata(String stem, Object value) throws IOException {
    byte[] stored = codec.seal(value);
    if (stored.length > MAX_METADATA_BYTES) {
      throw new IOException(
          "The manifest would be too large to read. Back up the topics to several locations, with --topic");
    }
    String key = stem + BackupKeys.suffix(crc(stored, 0, stored.length));
    put(key, stored);
    if (hasCopy(key)) {
      put(key + BackupKeys.COPY, stored);
    }
    return key;
  }

  private static boolean hasCopy(String key) {
    return key.startsWith(BackupKeys.MANIFESTS) || key.startsWith(BackupKeys.INDEXES);
  }

  public Blob putAttachment(int number, ByteBuf content) throws IOException {
    String key = BackupKeys.newAttachment(number);
    byte[] stored = codec.seal(ByteBufUtil.getBytes(content));
    put(key, stored);
    return new Blob(key, 0, stored.length, crc(stored, 0, stored.length));
  }

  void put(String key, byte[] content) throws IOException {
    store.put(prefix + key, content, UploadThrottle.NONE);
  }

  byte[] encrypt(ByteBuf batches) throws IOException {
    return codec.encrypt(ByteBufUtil.getBytes(batches));
  }

  public void delete(Collection<String> keys) throws IOException {
    if (keys.isEmpty()) {
      return;
    }
    store.delete(
        keys.stream()
            .filter(BackupStore::hasCopy)
            .map(key -> prefix + key + BackupKeys.COPY)
            .toList());
    store.delete(keys.stream().map(key -> prefix + key).toList());
  }

  /** Discards what killed commands have left of the uploads of these keys. */
  public void abortUploads(Predicate<String> keys) throws IOException {
    for (String key : own(store.listUploads(prefix)).filter(keys).toList()) {
      store.abortUploads(prefix + key);
    }
  }

  /** Reads an attachment. */
  public ByteBuf read(Blob blob) throws IOException {
    byte[] stored = range(blob, blob);
    if (crc(stored, 0, stored.length) != blob.crc()) {
      throw new BackupDamageException(damaged(blob.key()));
    }
    return Unpooled.wrappedBuffer(
        BackupKeys.isAttachment(blob.key())
            ? codec.open(stored, name(blob.key())).as(byte[].class)
            : stored);
  }

  /** Reads ascending extents of one object, with one request unless it is truncated. */
  public List<Loaded> read(OpenIndex index, List<Extent> extents) throws IOException {
    Blob first = extents.get(0).blob();
    List<Loaded> loaded = new ArrayList<>();
    try {
      byte[] range = range(first, extents.get(extents.size() - 1).blob());
      for (Extent extent : extents) {
        loaded.add(
            decode(extent, range, extent.blob().position() - first.position(), index.dataKey));
      }
    } catch (BackupDamageException e) {
      for (Extent extent : extents) {
        boolean isLost =
            extents.size() == 1
                || (!loaded.isEmpty()
                    && Objects.equals(loaded.get(loaded.size() - 1).damage, e.getMessage()));
        loaded.add(
            isLost
                ? new Loaded(extent, Unpooled.EMPTY_BUFFER, e.getMessage())
                : read(index, List.of(extent)).get(0));
      }
    }
    return loaded;
  }

  private byte[] range(Blob first, Blob last) throws IOException {
    byte[] range = new byte[last.position() + last.length() - first.position()];
    try {
      store.read(prefix + first.key(), first.position(), ByteBuffer.wrap(range));
      return range;
    } catch (MissingObjectException e) {
      throw new BackupDamageException(missing(first.key()));
    } catch (ArchivedObjectException e) {
      throw onArchived(first.key());
    } catch (EOFException e) {
      throw new BackupDamageException(name(first.key()) + " is damaged: it is too short");
    } catch (IOException e) {
      // Such as a bad sector, if the store still responds.
      if (Thread.currentThread().isInterrupted() || list(first.key()).isEmpty()) {
        throw e;
      }
      throw new BackupDamageException(
          name(first.key()) + " is unreadable (" + e.getMessage() + ")");
    }
  }

  /** To a backup it is as good as lost. A restore should wait for it. */
  private BackupDamageException onArchived(String key) {
    archived.add(key);
    return new BackupDamageException(name(key) + " is archived");
  }

  /** Returns the objects that it has tried to read, and found archived. */
  public Set<String> archived() {
    return archived;
  }

  public String archiveAdvice() {
    return "The bucket has archived %s, such as %s. No data is lost. Retrieve what castellan backup verify lists, as with aws s3api restore-object, and repeat the command. Keep lifecycle rules from archiving this location."
        .formatted(count(archived.size(), "object"), prefix + archived.iterator().next());
  }

  /** Takes the key of a manifest. */
  public boolean keepsVersions(String key) {
    return store.keepsVersions(prefix + key);
  }

  private Loaded decode(Extent extent, byte[] range, int position, @Nullable DataKey key) {
    int length = extent.blob().length();
    try {
      if (crc(range, position, length) == extent.blob().crc()) {
        int plain = key == null ? length : key.decrypt(range, position, length);
        return new Loaded(extent, Unpooled.wrappedBuffer(range, position, plain), null);
      }
    } catch (GeneralSecurityException e) {
      // The authentication tag is a checksum too.
    }
    return new Loaded(extent, Unpooled.EMPTY_BUFFER, damaged(extent.blob().key()));
  }

  /** Makes later commands check an object. Returns false if this user cannot write the note. */
  public boolean noteDamage(String dataKey) {
    try {
      put(BackupKeys.DAMAGE + dataKey, dataKey.getBytes(UTF_8));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the data objects, each with whether it is in an archive class. */
  public Map<String, Boolean> listData() throws IOException {
    Map<String, Boolean> objects = new TreeMap<>();
    store
        .listArchived(prefix + BackupKeys.DATA)
        .forEach((key, isArchived) -> objects.put(key.substring(prefix.length()), isArchived));
    objects.keySet().removeIf(key -> !BackupKeys.isOwn(key));
    return objects;
  }

  /** Returns the data objects that exist, are not archived, and have never been found damaged. */
  public Set<String> trustedData() throws IOException {
    Map<String, Boolean> objects = listData();
    objects.values().removeIf(isArchived -> isArchived);
    Set<String> keys = new HashSet<>(objects.keySet());
    list(BackupKeys.DAMAGE)
        .forEach(note -> keys.remove(note.substring(BackupKeys.DAMAGE.length())));
    return keys;
  }

  public static int crc(byte[] content, int position, int length) {
    CRC32C crc = new CRC32C();
    crc.update(content, position, length);
    return (int) crc.getValue();
  }

  private String damaged(String key) {
    return name(key) + " is damaged: its checksum does not match";
  }

  private String missing(String key) {
    return name(key) + " is missing";
  }

  private String name(String key) {
    return prefix + key + " in " + store;
  }

  @Override
  public String toString() {
    return prefix.isEmpty() ? store.toString() : prefix + " in " + store;
  }
}
