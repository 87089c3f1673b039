package io.castellan.server.schemas.registry.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.registry.core.RegistryChange.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the records of the topic add up to. Thread-safe: each method is short and returns immutable
 * values, so nobody holds the lock while parsing a schema.
 */
public final class RegistryState {
  /** The heap of a version beyond its strings, with its entries in the indexes. */
  private static final int VERSION_BYTES = 750;

  /** The heap of a reference or another small entry, beyond its strings. */
  private static final int ENTRY_BYTES = 300;

  /** The heap of a JSON tree for each byte of its text. */
  private static final int TREE_FACTOR = 16;

  private static final int MAX_REPAIR_BYTES = 256 << 10;

  /** The versions that share a key, such as an id, in order of subject and version. */
  private static final class Index<K> {
    final Map<K, NavigableMap<Key, Version>> entries = new HashMap<>();

    NavigableMap<Key, Version> get(K key) {
      return entries.getOrDefault(key, Collections.emptyNavigableMap());
    }

    void update(K key, Key place, @Nullable Version version) {
      NavigableMap<Key, Version> versions = entries.computeIfAbsent(key, k -> new TreeMap<>());
      versions.compute(place, (k, old) -> version);
      if (versions.isEmpty()) {
        entries.remove(key);
      }
    }
  }

  private final Index<String> bySubject = new Index<>();
  private final Index<Integer> byId = new Index<>();

  /** By GUID, and also by each digest that differs from it. */
  private final Index<UUID> byGuid = new Index<>();

  private final Index<Key> byReference = new Index<>();

  /** The number of versions in each context but the default one. */
  private final Map<String, Integer> contextSizes = new HashMap<>();

  /** The versions and contexts that release 0.3 wrote without what Confluent's registry needs. */
  private final Set<Key> incomplete = new LinkedHashSet<>();

  /** The versions whose metadata is encrypted. */
  private final Set<Key> encrypted = new LinkedHashSet<>();

  /** The values of CONFIG, MODE and CONTEXT records, with any fields that are unknown here. */
  private final Map<Key, ObjectNode> settings = new HashMap<>();

  /**
   * The other ways in which the topic spells a key. Compaction compares bytes, so a change must be
   * written under each of them, or an old value would return once a tombstone has expired.
   */
  private final Map<Key, Set<String>> spellings = new HashMap<>();

  /** The keys whose latest value could not be read. They are never written. */
  private final Set<Key> unreadable = new HashSet<>();

  /**
   * Versions whose id already named another schema, in the topic's order. As in Confluent's
   * registry, they are not served. They take over once the earlier ones are gone, as they would
   * after compaction.
   */
  private final Map<Key, Version> shadowed = new LinkedHashMap<>();

  final SchemaRegistryConfig.Policy policy;

  /** The highest id that is known from elsewhere than the topic's present records. */
  private int reservedId;

  private int maxId;
  private int versionCount;
  private long bytes;

  /** Creates an empty state that uses only ids above {@code maxId}. */
  public RegistryState(int maxId, SchemaRegistryConfig.Policy policy) {
    this.policy = policy;
    this.reservedId = maxId;
  }

  /**
   * Applies the next record of the topic.
   *
   * @param value null or, as Karapace writes it, empty for a tombstone
   * @param foreign whether another registry wrote the record
   * @return what is wrong with the record, or null
   */
  public synchronized @Nullable String apply(
      byte[] keyBytes, byte @Nullable [] value, boolean foreign) {
    Key key = null;
    try {
      key = Key.parse(keyBytes);
      boolean tombstone = value == null || value.length == 0;
      if (key.type() != Key.Type.NOOP && !Arrays.equals(keyBytes, key.bytes())) {
        noteSpelling(key, new String(keyBytes, UTF_8), tombstone);
      }
      unshadow(key);
      if (unreadable.remove(key)) {
        bytes -= ENTRY_BYTES + size(key.subject());
      }
      if (value == null || tombstone) {
        remove(key);
        return null;
      }
      return key.type() == Key.Type.NOOP && !key.equals(Key.MAX_ID)
          ? null
          : put(key, RegistryJson.parse(value), foreign);
    } catch (IllegalArgumentException e) {
      if (key != null) {
        // After compaction the earlier value is gone, and every node must have the same state.
        remove(key);
        maxId = Math.max(maxId, value == null ? 0 : RegistryJson.findId(value));
        unreadable.add(key);
        bytes += ENTRY_BYTES + size(key.subject());
      }
      return e.getMessage();
    }
  }

  private void noteSpelling(Key key, String spelling, boolean tombstone) {
    Set<String> known = spellings.computeIfAbsent(key, k -> new TreeSet<>());
    if (tombstone ? known.remove(spelling) : known.add(spelling)) {
      bytes += (tombstone ? -1 : 1) * (ENTRY_BYTES + size(spelling));
    }
    if (known.isEmpty()) {
      spellings.remove(key);
    }
  }

  private @Nullable String put(Key key, ObjectNode value, boolean foreign) {
    maxId = Math.max(maxId, value.path("id").asInt());
    switch (key.type()) {
      case SCHEMA -> {
        return putVersion(Version.read(key, value, foreign));
      }
      case CONFIG, MODE, CONTEXT -> {
        remove(key);
        settings.put(key, value);
        bytes += size(key, value);
      }
      case DELETE_SUBJECT -> {
        int last = RegistryJson.integer(value, "version");
        versions(key.subject()).stream()
            .filter(version -> version.number() <= last && !version.deleted())
            .forEach(version -> replace(version.key(), version.asDeleted()));
        shadowed.replaceAll((place, version) ->
            place.subject().equals(key.subject()) && place.version() <= last
                ? version.asDeleted()
                : version);
      }
      case CLEAR_SUBJECT ->
          Stream.concat(List.copyOf(shadowed.values()).stream(), all().stream())
              .filter(
                  version -> version.deleted() && Contexts.covers(key.subject(), version.subject()))
              .forEach(version -> remove(version.key()));
      case NOOP -> {}
    }
    return null;
  }

  private @Nullable String putVersion(Version version) {
    replace(version.key(), null);
    Version other = withId(Contexts.of(version.subject()), version.id(), any -> true);
    if (other == null || other.schema().text.equals(version.schema().text)) {
      replace(version.key(), version);
    } else {
      shadowed.put(version.key(), version);
      bytes += size(version);
    }
    return other == null || other.schema().isSame(version.schema())
        ? null
        : "id %d also names another schema, in subject %s".formatted(other.id(), other.subject());
  }

  private void unshadow(Key key) {
    Version version = shadowed.remove(key);
    bytes -= version == null ? 0 : size(version);
  }

  /** Returns the versions that are shadowed under the id of the version with this key. */
  synchronized List<Version> shadowedBy(Key key) {
    Version holder = bySubject.get(key.subject()).get(key);
    return holder == null
        ? List.of()
        : shadowed.values().stream()
            .filter(version ->
                version.id() == holder.id() && isIn(Contexts.of(holder.subject()), version))
            .toList();
  }

  private void remove(Key key) {
    ObjectNode setting = settings.remove(key);
    if (setting != null) {
      bytes -= size(key, setting);
    } else if (key.type() == Key.Type.SCHEMA) {
      List<Version> heirs = shadowedBy(key);
      unshadow(key);
      replace(key, null);
      for (Version heir : heirs) {
        unshadow(heir.key());
        putVersion(heir);
      }
    }
  }

  private void replace(Key key, @Nullable Version version) {
    Version old = bySubject.get(key.subject()).get(key);
    if (old != null) {
      index(key, old, false);
    }
    if (version != null) {
      index(key, version, true);
    }
  }

  private void index(Key key, Version version, boolean present) {
    Version value = present ? version : null;
    Schema schema = version.schema();
    bySubject.update(version.subject(), key, value);
    byId.update(version.id(), key, value);
    byGuid.update(version.guid(), key, value);
    byGuid.update(schema.digest, key, value);
    byGuid.update(schema.legacyDigest, key, value);
    mark(encrypted, key, present && version.foreign() && schema.contract.isEncrypted());
    mark(incomplete, key, present && !version.foreign() && version.lacksMd5());
    String context = Contexts.of(version.subject());
    if (!context.isEmpty()) {
      Integer left =
          contextSizes.merge(context, present ? 1 : -1, (a, b) -> a + b == 0 ? null : a + b);
      if (left == null || (present && !version.foreign())) {
        mark(incomplete, Key.context(context), present);
      }
    }
    long size = size(version);
    for (SchemaReference reference : schema.referencesFrom(version.subject())) {
      byReference.update(Key.schema(reference.subject(), reference.version()), key, value);
      size += ENTRY_BYTES + size(reference.name()) + size(reference.subject());
    }
    versionCount += present ? 1 : -1;
    bytes += present ? size : -size;
  }

  private static void mark(Set<Key> keys, Key key, boolean member) {
    if (member) {
      keys.add(key);
    } else {
      keys.remove(key);
    }
  }

  private static long size(Version version) {
    Schema schema = version.schema();
    return VERSION_BYTES
        + size(version.subject())
        + size(version.otherFields())
        + size(schema.text)
        + (schema.contract.isAbsent() ? 0 : ENTRY_BYTES)
        + size(schema.contract.metadata())
        + size(schema.contract.ruleSet());
  }

  private static long size(Key key, ObjectNode setting) {
    return ENTRY_BYTES
        + size(key.subject())
        + (long) TREE_FACTOR * JsonMappers.bytes(setting).length;
  }

  /** A string takes two bytes for each character unless all are Latin-1. */
  private static long size(@Nullable String text) {
    for (int i = 0; text != null && i < text.length(); i++) {
      if (text.charAt(i) > 0xff) {
        return 2L * text.length();
      }
    }
    return text == null ? 0 : text.length();
  }

  /**
   * Returns the records that give a key a value, or remove it.
   *
   * @throws RegistryException if they would overwrite a record that could not be read
   */
  synchronized List<Entry> records(Key key, @Nullable ObjectNode value) {
    if (unreadable.contains(key)) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "The registry cannot read the stored record with the key "
              + new String(key.bytes(), UTF_8)
              + ", and does not overwrite it. Correct it. A tombstone also frees the key, but loses what the record holds");
    }
    byte[] encoded = value == null ? null : JsonMappers.bytes(value);
    try {
      // With what it inherits, a value can exceed a limit that its request has met.
      if (encoded != null) {
        RegistryJson.parse(encoded);
      }
    } catch (IllegalArgumentException e) {
      throw new RegistryException(
          RegistryException.TOO_LARGE, "The record would be too large: " + e.getMessage());
    }
    List<Entry> records = new ArrayList<>();
    for (String spelling : spellings.getOrDefault(key, Set.of())) {
      records.add(new Entry(spelling.getBytes(UTF_8), encoded));
    }
    records.add(new Entry(key.bytes(), encoded));
    if (value != null) {
      // Otherwise compaction would put them first, and give them the id.
      shadowedBy(key).forEach(later -> records.addAll(records(later.key(), later.value())));
    }
    return records;
  }

  /** Returns the record that a subject's context lacks, if any. */
  synchronized List<Entry> contextRecords(String subject) {
    Key key = Key.context(Contexts.of(subject));
    return key.subject().isEmpty() || settings.containsKey(key) || unreadable.contains(key)
        ? List.of()
        : records(key, Contexts.record(key.subject()));
  }

  /** Returns some of the records that complete what release 0.3 wrote. They change no response. */
  public synchronized List<Entry> repairs() {
    List<Entry> repairs = new ArrayList<>();
    long size = 0;
    for (Iterator<Key> keys = incomplete.iterator(); keys.hasNext() && size < MAX_REPAIR_BYTES; ) {
      Key key = keys.next();
      Version version = bySubject.get(key.subject()).get(key);
      List<Entry> records =
          version == null ? contextRecords(key.subject()) : records(key, version.value());
      if (records.isEmpty()) {
        keys.remove();
      }
      repairs.addAll(records);
      size += version == null ? ENTRY_BYTES : size(version);
    }
    return repairs;
  }

  /** Returns a subject that has encrypted metadata, or null. */
  public synchronized @Nullable String encryptedSubject() {
    return encrypted.isEmpty() ? null : encrypted.iterator().next().subject();
  }

  /** Returns the prefixes of the contexts that have a version or a record, but not the default. */
  public synchronized Set<String> contexts() {
    Set<String> prefixes = new TreeSet<>(contextSizes.keySet());
    settings(Key.Type.CONTEXT).forEach(key -> prefixes.add(key.subject()));
    prefixes.remove("");
    return prefixes;
  }

  /**
   * Returns whether a context other than the default one has a version, even a soft-deleted one.
   */
  public synchronized boolean hasVersions(String context) {
    return contextSizes.containsKey(context);
  }

  /** Returns the keys of the CONFIG, MODE or CONTEXT records, in order. */
  synchronized List<Key> settings(Key.Type type) {
    return settings.keySet().stream().filter(key -> key.type() == type).sorted().toList();
  }

  /** Returns every version, soft-deleted ones too, in no order. */
  public synchronized List<Version> all() {
    List<Version> all = new ArrayList<>(versionCount);
    bySubject.entries.values().forEach(versions -> all.addAll(versions.values()));
    return all;
  }

  /** Returns a subject's versions in order, soft-deleted ones too. */
  public synchronized List<Version> versions(String subject) {
    return List.copyOf(bySubject.get(subject).values());
  }

  synchronized @Nullable Version version(String subject, int number) {
    return bySubject.get(subject).get(Key.schema(subject, number));
  }

  /** Returns a subject's latest version, or null. */
  synchronized @Nullable Version latest(String subject, boolean withDeleted) {
    return first(
        bySubject.get(subject).descendingMap(), version -> withDeleted || !version.deleted());
  }

  /**
   * Returns a version, or with -1 the latest.
   *
   * @throws RegistryException if the subject or the version does not exist
   */
  public synchronized Version require(String subject, int number, boolean withDeleted) {
    Version latest = latest(subject, withDeleted);
    if (latest == null) {
      throw RegistryException.noSubject(subject);
    }
    Version version = number < 0 ? latest : version(subject, number);
    if (version == null || (version.deleted() && !withDeleted)) {
      throw new RegistryException(
          RegistryException.NO_VERSION, "Version " + number + " not found.");
    }
    return version;
  }

  /** Returns the number of a subject's next version. */
  synchronized long nextVersion(String subject) {
    Version latest = latest(subject, true);
    long next = latest == null ? 1 : latest.number() + 1L;
    while (unreadable.contains(Key.schema(subject, (int) next))
        || shadowed.containsKey(Key.schema(subject, (int) next))) {
      next++;
    }
    return next;
  }

  /** Returns the versions with an id, of every context. */
  public synchronized List<Version> withId(int id) {
    return List.copyOf(byId.get(id).values());
  }

  /** Returns the first version of a context that has an id and passes a quick test, or null. */
  public synchronized @Nullable Version withId(String context, int id, Predicate<Version> test) {
    return first(byId.get(id), version -> isIn(context, version) && test.test(version));
  }

  /** Returns the context in which a subject of this name has an id, or else the default one. */
  public synchronized String contextOf(String name, int id) {
    NavigableMap<Key, Version> uses = byId.get(id);
    Key inDefault = uses.ceilingKey(Key.schema(name, 0));
    if (inDefault != null && inDefault.subject().equals(name)) {
      return "";
    }
    // The names with a context are those from ":." to ":/".
    Version found =
        first(
            uses.subMap(Key.schema(":.", 0), Key.schema(":/", 0)),
            version -> version.subject().equals(Contexts.of(version.subject()) + name));
    return found == null ? "" : Contexts.of(found.subject());
  }

  /** Returns the first version that has a GUID and passes a quick test, or null. */
  public synchronized @Nullable Version withGuid(UUID guid, Predicate<Version> test) {
    Predicate<Version> owns = version -> version.guid().equals(guid);
    Predicate<Version> matches =
        first(byGuid.get(guid), owns) == null ? version -> version.hadGuid(guid) : owns;
    return first(byGuid.get(guid), matches.and(test));
  }

  /** Returns whether a GUID names, or has named, a version that passes a quick test. */
  synchronized boolean isTaken(UUID guid, Predicate<Version> test) {
    return first(
            byGuid.get(guid),
            test.and(version -> version.guid().equals(guid) || version.hadGuid(guid)))
        != null;
  }

  /** Returns the versions with a GUID's schema, of every context. */
  public synchronized List<Version> withGuid(UUID guid) {
    return byGuid.get(guid).values().stream()
        .filter(version -> version.guid().equals(guid) || version.hadGuid(guid))
        .toList();
  }

  /** Returns a version of any subject in a context that has exactly this schema, or null. */
  synchronized @Nullable Version withSchema(String context, Schema schema) {
    return first(
        byGuid.get(schema.digest),
        version -> isIn(context, version) && version.schema().isSame(schema));
  }

  /** Returns a subject's latest version with exactly this schema that passes a test, or null. */
  synchronized @Nullable Version inSubject(String subject, Schema schema, Predicate<Version> test) {
    return first(
        byGuid
            .get(schema.digest)
            .subMap(Key.schema(subject, 0), true, Key.schema(subject, Integer.MAX_VALUE), true)
            .descendingMap(),
        version -> test.test(version) && version.schema().isSame(schema));
  }

  /** Returns the versions that reference one, soft-deleted ones too. */
  public synchronized List<Version> referrers(Version version) {
    return List.copyOf(byReference.get(version.key()).values());
  }

  private static boolean isIn(String context, Version version) {
    return Contexts.of(version.subject()).equals(context);
  }

  private static @Nullable Version first(Map<Key, Version> versions, Predicate<Version> test) {
    for (Version version : versions.values()) {
      if (test.test(version)) {
        return version;
      }
    }
    return null;
  }

  /** Returns the value of a CONFIG or MODE record, which the caller must not change, or null. */
  synchronized @Nullable ObjectNode setting(Key key) {
    return settings.get(key);
  }

  /** Returns the highest id that any context has ever had. */
  public synchronized int maxId() {
    return Math.max(maxId, reservedId);
  }

  /** Keeps the ids up to this one from being used for new schemas. */
  public synchronized void reserveIds(int id) {
    reservedId = Math.max(reservedId, id);
  }

  /** Returns whether the topic no longer shows the highest id. */
  public synchronized boolean lacksIds() {
    return reservedId > maxId;
  }

  /** Returns the records that preserve the highest id. */
  public synchronized List<Entry> maxIdRecords() {
    return records(Key.MAX_ID, JsonMappers.object().put("id", maxId()));
  }

  public synchronized int subjectCount() {
    return bySubject.entries.size();
  }

  public synchronized int versionCount() {
    return versionCount;
  }

  /** Returns an estimate of the heap that this state takes. */
  public synchronized long bytes() {
    return bytes;
  }
}
