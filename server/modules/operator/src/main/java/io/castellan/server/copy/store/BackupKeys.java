package io.castellan.server.copy.store;

import java.util.HexFormat;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The names of a location's objects. Objects with other names are left alone.
 *
 * <pre>
 * manifests/NUMBER-CRC.json[.copy]
 * index/ID.VERSION-CRC.json[.copy]  ID is NUMBER-SEQUENCE-RANDOM
 * data/NUMBER/ID.VERSION.N          extents
 * data/NUMBER/UUID.json             an attachment: definitions or znodes
 * data/NUMBER/UUID                  both, in format 1
 * runs/NUMBER-CRC.json              the marker of a running backup
 * damage/data/...                   a note that this object was found damaged
 * </pre>
 */
public final class BackupKeys {
  static final String COPY = ".copy";
  public static final String MANIFESTS = "manifests/";
  public static final String INDEXES = "index/";
  public static final String DATA = "data/";
  public static final String RUNS = "runs/";
  public static final String DAMAGE = "damage/";

  private static final String LEGACY_SEQUENCE = "-000000-";
  private static final Pattern VERSIONED =
      Pattern.compile("(\\d{9}-\\d{6}-[0-9a-f]+)\\.(\\d{6}-[0-9a-f]{16})");
  private static final Pattern OWN =
      Pattern.compile(
          "((manifests|runs)/\\d{9}|index/"
              + VERSIONED
              + ")-[0-9a-f]{8}\\.json(\\.copy)?"
              + "|(damage/)?data/\\d{9}/("
              + VERSIONED
              + "\\.\\d+|[0-9a-f-]{36}(\\.json)?)");

  /** A version of an index. Later tags sort higher. */
  public record Version(String id, String tag) {
    public static Version first(String id) {
      return new Version(id, "000000-" + random());
    }

    public Version next() {
      return new Version(
          id,
          String.format(
              Locale.ROOT, "%06d-%s", Integer.parseInt(tag.substring(0, 6)) + 1, random()));
    }

    public boolean isAfter(Version other) {
      return tag.compareTo(other.tag) > 0;
    }

    public String indexStem() {
      return INDEXES + id + "." + tag;
    }

    String dataKey(int sequence) {
      return stem(DATA, numberOf(id)) + "/" + id + "." + tag + "." + sequence;
    }
  }

  private BackupKeys() {}

  static boolean isOwn(String key) {
    return OWN.matcher(key).matches();
  }

  /** Takes a key or an index's id. */
  public static int numberOf(String key) {
    int start = key.indexOf('/') + 1;
    return Integer.parseInt(key, start, start + 9, 10);
  }

  public static String stem(String directory, int number) {
    return String.format(Locale.ROOT, "%s%09d", directory, number);
  }

  public static String suffix(int crc) {
    return "-" + HexFormat.of().toHexDigits(crc) + ".json";
  }

  /** The sequence starts at 1. */
  public static String newIndexId(int number, int sequence) {
    return String.format(Locale.ROOT, "%09d-%06d-%s", number, sequence, random());
  }

  static String newAttachment(int number) {
    return stem(DATA, number) + "/" + UUID.randomUUID() + ".json";
  }

  static boolean isAttachment(String dataKey) {
    return dataKey.endsWith(".json");
  }

  /** Returns the index that a key belongs to. A manifest is one only in format 1. */
  public static @Nullable Version versionOf(String key) {
    if (key.startsWith(MANIFESTS)) {
      String name = key.substring(MANIFESTS.length(), key.indexOf('.'));
      return new Version(name.replace("-", LEGACY_SEQUENCE), "000000");
    }
    Matcher name = VERSIONED.matcher(key);
    return name.find() ? new Version(name.group(1), name.group(2)) : null;
  }

  static boolean isLegacy(String indexId) {
    return indexId.contains(LEGACY_SEQUENCE);
  }

  private static String random() {
    return HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits());
  }
}
