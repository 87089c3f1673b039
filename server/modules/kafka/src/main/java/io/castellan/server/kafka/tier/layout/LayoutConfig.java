package io.castellan.server.kafka.tier.layout;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ValueType;
import io.castellan.server.objectstore.DataKey;
import io.castellan.server.objectstore.KeyRing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The {@code rsm.config.*} keys of Aiven's plug-in, other than those of the store. */
final class LayoutConfig {
  private static final String PREFIX = "rsm.config.";

  final String keyPrefix;
  final boolean ignoresHistory;
  final boolean rebuildsMetadata;
  final int chunkBytes;
  final boolean compression;
  final boolean compressionHeuristic;

  /** Null unless encryption is enabled. */
  final @Nullable KeyRing keyRing;

  final Set<ObjectKeys.Field> customFields = EnumSet.noneOf(ObjectKeys.Field.class);

  /** The limit for all uploads together, or 0 for none. */
  final long uploadBytesPerSecond;

  final long cacheBytes;
  final @Nullable Path cachePath;
  final long readAheadBytes;

  private final Map<String, String> unread;

  LayoutConfig(Map<String, String> values) {
    unread = new TreeMap<>(values);
    unread.keySet().removeIf(key -> key.startsWith("storage."));
    String format = text("segment.format", "kafka");
    if (!format.equalsIgnoreCase("kafka")) {
      throw invalid("segment.format", format, "Only the format kafka is supported");
    }
    keyPrefix = text("key.prefix", "");
    ignoresHistory = flag("castellan.accept.loss");
    rebuildsMetadata = flag("castellan.rebuild.metadata");
    chunkBytes = (int) number("chunk.size", 4 << 20, 1, Integer.MAX_VALUE / 2);
    compression = flag("compression.enabled");
    compressionHeuristic = flag("compression.heuristic.enabled");
    if (compressionHeuristic && !compression) {
      throw invalid(
          "compression.heuristic.enabled", "true", PREFIX + "compression.enabled must be true too");
    }
    keyRing = flag("encryption.enabled") ? readKeyRing() : null;
    if ((compression || keyRing != null) && chunkBytes > SegmentCache.MAX_HEAP_BYTES / 2) {
      throw invalid(
          "chunk.size",
          String.valueOf(chunkBytes),
          "A chunk is compressed and encrypted in the heap, so it must be at most an eighth of it");
    }
    for (String name : list("custom.metadata.fields.include")) {
      try {
        customFields.add(ObjectKeys.Field.valueOf(name));
      } catch (IllegalArgumentException e) {
        throw invalid(
            "custom.metadata.fields.include",
            name,
            "Must be one of " + Arrays.toString(ObjectKeys.Field.values()));
      }
    }
    uploadBytesPerSecond = number("upload.rate.limit.bytes.per.second", 0, 1 << 20, 1_000_000_000);
    long size = number("fetch.chunk.cache.size", 1 << 30, -1, Long.MAX_VALUE);
    cacheBytes = size < 0 ? Long.MAX_VALUE : size;
    String path = text("fetch.chunk.cache.path", "");
    try {
      cachePath = path.isEmpty() ? null : Path.of(path);
    } catch (InvalidPathException e) {
      throw invalid("fetch.chunk.cache.path", path, ConfigException.describe(e));
    }
    readAheadBytes = number("fetch.chunk.cache.prefetch.max.size", 64 << 20, 0, Integer.MAX_VALUE);
  }

  /** Returns the keys that have no effect, sorted and without the prefix. */
  List<String> ignoredKeys() {
    return List.copyOf(unread.keySet());
  }

  private KeyRing readKeyRing() {
    Map<String, KeyPair> pairs = new HashMap<>();
    for (String id : list("encryption.key.pairs")) {
      String prefix = "encryption.key.pairs." + id;
      pairs.put(
          id,
          new KeyPair(
              readKey(prefix + ".public.key.file", KeyRing::publicKey),
              readKey(prefix + ".private.key.file", KeyRing::privateKey)));
    }
    String active = text("encryption.key.pair.id", "");
    if (!pairs.containsKey(active) || active.contains(":")) {
      throw invalid(
          "encryption.key.pair.id",
          active,
          "Must be listed in " + PREFIX + "encryption.key.pairs, and have no colon");
    }
    KeyRing ring = new KeyRing(active, pairs);
    try {
      // Otherwise the mistake would show only after the local segments are gone.
      ring.unwrap(ring.wrap(DataKey.generate()));
    } catch (GeneralSecurityException e) {
      throw invalid(
          "encryption.key.pair.id",
          active,
          "The two keys must belong together and have at least 2048 bits");
    }
    return ring;
  }

  private interface KeyParser<T> {
    T parse(String pem) throws GeneralSecurityException;
  }

  private <T> T readKey(String key, KeyParser<T> parser) {
    String file = text(key, "");
    try {
      return parser.parse(Files.readString(Path.of(file), StandardCharsets.ISO_8859_1));
    } catch (IOException | InvalidPathException e) {
      throw invalid(key, file, "Must be a readable file");
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw invalid(key, file, "Must hold an RSA key in a PUBLIC KEY or PRIVATE KEY block of PEM");
    }
  }

  private String text(String key, String defaultValue) {
    String value = unread.remove(key);
    return value == null ? defaultValue : value.trim();
  }

  private List<String> list(String key) {
    return ((List<?>) ValueType.LIST.parse(PREFIX + key, text(key, "")))
        .stream().map(String::valueOf).toList();
  }

  private boolean flag(String key) {
    return (Boolean) ValueType.BOOLEAN.parse(PREFIX + key, text(key, "false"));
  }

  private long number(String key, long defaultValue, long min, long max) {
    String text = unread.remove(key);
    if (text == null) {
      return defaultValue;
    }
    long value = (Long) ValueType.LONG.parse(PREFIX + key, text);
    if (value < min || value > max) {
      throw invalid(
          key, text, "Value must be " + (value < min ? "at least " + min : "no more than " + max));
    }
    return value;
  }

  private static ConfigException invalid(String key, String value, String expectation) {
    return ConfigException.invalid(PREFIX + key, value, expectation);
  }
}
