package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an existing installation's data directories, broker id and chroot when Castellan parses a
 * config file differently from Apache Kafka or Apache ZooKeeper. Castellan's lenient parser gives
 * the "intended" value of a key, and Apache's parser gives the "literal" value.
 *
 * <p>For example, Apache's parser makes a trailing comment part of a directory name, and does not
 * recognize a key that follows a byte order mark. If data already exists under the literal value,
 * Castellan uses that value and logs a warning. The disk is not examined when the two values are
 * equal.
 */
final class ApacheValueFallback {
  private static final String DATA_DIR = "dataDir";
  private static final String DATA_LOG_DIR = "dataLogDir";
  private static final String LOG_DIRS = "log.dirs";
  private static final String LOG_DIR = "log.dir";
  private static final String BROKER_ID = "broker.id";
  private static final String NODE_ID = "node.id";
  private static final String CLUSTER_ID = "cluster.id";
  private static final String CONNECT = "zookeeper.connect";
  private static final String VERSION_DIR = "version-2";
  private static final String META_FILE = "meta.properties";

  private ApacheValueFallback() {}

  static boolean isDataDirectory(String key) {
    return List.of(DATA_DIR, DATA_LOG_DIR, LOG_DIRS, LOG_DIR).contains(key);
  }

  /**
   * Chooses the {@code dataDir} and {@code dataLogDir} to use when Castellan and Apache ZooKeeper
   * parse zoo.cfg differently.
   *
   * @throws ConfigException if a directory does not exist yet and its path is probably a mistake,
   *     for example because it contains a backslash
   */
  static void resolveZooKeeper(ConfigFile file) {
    for (String key : List.of(DATA_DIR, DATA_LOG_DIR)) {
      String intended = file.values().get(key);
      if (intended == null) {
        continue;
      }
      file.literal().computeIfPresent(key, (name, value) -> nameOnDisk(value));
      rejectIfUnencodable(file, key, file.literal().getOrDefault(key, ""));
      Path literal = path(file.literal().get(key));
      if (key.equals(DATA_LOG_DIR) && !file.literal().containsKey(key)) {
        Path dataDir = path(file.values().get(DATA_DIR));
        if (dataDir != null
            && file.literal().containsKey(DATA_DIR)
            && contains(dataDir.resolve(VERSION_DIR), "log.*")) {
          keepLiteral(file, key, List.of(dataDir), intended);
          continue;
        }
      }
      if (literal != null && !literal.equals(path(intended)) && holdsZooKeeperData(literal)) {
        keepLiteral(file, key, List.of(literal), intended);
      } else {
        checkPaths(file, key, List.of(intended), ApacheValueFallback::holdsZooKeeperData);
      }
    }
  }

  /**
   * Chooses the log directories and broker id to use when Castellan and Apache Kafka parse
   * server.properties differently.
   *
   * @throws ConfigException if a log directory does not exist yet and its path is probably a
   *     mistake, for example because it contains a backslash
   */
  static void resolveBroker(ConfigFile file) {
    Map<String, String> intended = resolved(file.values());
    Map<String, String> literal = resolved(file.literal());
    String key = intended.containsKey(LOG_DIRS) ? LOG_DIRS : LOG_DIR;
    List<Path> dirs = paths(logDirs(intended));
    // Check whether Apache Kafka's parser finds zookeeper.connect in this file. If not, Apache
    // Kafka never ran with this file, so any data in the default log directory belongs to another
    // broker.
    boolean couldStart = literal.containsKey(CONNECT);
    boolean inUse = false;
    for (String name : logDirs(literal)) {
      rejectIfUnencodable(file, key, name);
    }
    for (Path dir : paths(logDirs(literal))) {
      if (!dirs.contains(dir) && holdsBrokerData(dir)) {
        inUse |=
            literal.containsKey(key) || (couldStart && belongsToThisBroker(dir, literal, dirs));
      }
    }
    if (inUse) {
      dirs = paths(logDirs(literal));
      keepLiteral(file, key, dirs, String.join(",", logDirs(intended)));
      file.useLiteral(LOG_DIR);
    } else {
      checkPaths(file, key, logDirs(intended), ApacheValueFallback::holdsBrokerData);
    }
    if (couldStart && !Objects.equals(brokerId(intended), brokerId(literal))) {
      resolveBrokerId(
          file, readMetaProperty(dirs, BROKER_ID), brokerId(intended), brokerId(literal));
    }
  }

  /**
   * Returns the chroot in {@code zookeeper.connect} as Apache Kafka would parse it. Returns null if
   * Castellan's parser finds the same chroot, or if Apache Kafka could not have started with that
   * value.
   */
  static @Nullable String literalChroot(ConfigFile file) {
    String literal = file.literal().get(CONNECT);
    if (literal == null || literal.equals(file.values().get(CONNECT))) {
      return null;
    }
    String connect = resolved(file.literal()).getOrDefault(CONNECT, "");
    if (!hasUsableServer(connect)) {
      return null;
    }
    String chroot = chroot(connect);
    boolean same = chroot.equals(chroot(resolved(file.values()).getOrDefault(CONNECT, "")));
    return same || chroot.endsWith("/") || chroot.contains("//") ? null : chroot;
  }

  /**
   * Returns whether Apache Kafka could connect to ZooKeeper with this {@code zookeeper.connect}
   * value. Apache Kafka fails to start on an invalid port, and skips a host that does not resolve.
   *
   * <p>For example, in {@code zk:2181 # not /kafka}, Apache Kafka reads {@code 2181 # not} as the
   * port and {@code /kafka} as the chroot. It cannot start with that port, so any data under {@code
   * /kafka} belongs to another cluster.
   */
  private static boolean hasUsableServer(String connect) {
    boolean usable = false;
    for (String element : connect.split("/", 2)[0].split(",", -1)) {
      String server = element.trim();
      if (server.isEmpty()) {
        continue;
      }
      try {
        var _ = HostPort.parse(CONNECT, server, 1);
      } catch (ConfigException e) {
        return false;
      }
      usable |= server.matches("[\\w.:%\\[\\]-]+");
    }
    return usable;
  }

  private static String chroot(String connect) {
    int slash = connect.indexOf('/');
    String chroot = slash < 0 ? "" : connect.substring(slash).trim();
    return chroot.equals("/") ? "" : chroot;
  }

  private static void resolveBrokerId(
      ConfigFile file,
      @Nullable String stored,
      @Nullable String intended,
      @Nullable String literal) {
    if (stored == null || stored.equals(intended)) {
      return;
    }
    if (literal != null && !literal.equals("-1") && !literal.equals(stored)) {
      // The broker id in meta.properties differs from the configured id, whether the file is parsed
      // Castellan's way or Apache Kafka's. Do nothing here: a later startup step reports the
      // mismatch.
      return;
    }
    String key = file.values().containsKey(BROKER_ID) ? BROKER_ID : NODE_ID;
    file.warn(
        key,
        "is not applied: Apache Kafka does not see this line, and the log directories already"
            + " belong to broker "
            + stored
            + ", which keeps its id. Remove the line, or start with empty log directories to use"
            + " the id "
            + intended);
    file.useLiteral(BROKER_ID);
    file.useLiteral(NODE_ID);
    String generation = "broker.id.generation.enable";
    if (!file.literal().containsKey(generation)) {
      file.useLiteral(generation);
    }
  }

  /**
   * Returns whether the broker id and cluster id in a log directory's meta.properties match this
   * broker. Used for a directory that server.properties does not name, such as the default log
   * directory.
   */
  private static boolean belongsToThisBroker(
      Path dir, Map<String, String> literal, List<Path> intended) {
    String id = brokerId(literal);
    String storedId = readMetaProperty(List.of(dir), BROKER_ID);
    if (id != null && storedId != null && id.matches("\\d+") && !id.equals(storedId)) {
      return false;
    }
    String cluster = readMetaProperty(intended, CLUSTER_ID);
    return cluster == null || cluster.equals(readMetaProperty(List.of(dir), CLUSTER_ID));
  }

  private static void keepLiteral(
      ConfigFile file, String key, List<Path> literal, String intended) {
    file.useLiteral(key);
    List<String> quoted = new ArrayList<>();
    literal.forEach(dir -> quoted.add("\"" + dir.toAbsolutePath() + "\""));
    file.warn(
        key,
        "is read literally, as Apache's servers read it, because there is already data in "
            + String.join(", ", quoted)
            + ". To use \""
            + intended.trim()
            + "\" instead, stop the server and move the data there before you edit this line");
  }

  /**
   * Rejects invalid data directory paths. A path that is probably a mistake, such as one with a
   * backslash, is also rejected unless the directory already exists.
   */
  private static void checkPaths(
      ConfigFile file, String key, List<String> names, Predicate<Path> holdsData) {
    for (String name : names) {
      try {
        var _ = Path.of(name.trim());
      } catch (InvalidPathException e) {
        throw new ConfigException(file.describeLocation(key) + ": " + ConfigException.describe(e));
      }
    }
    String ambiguity = file.ambiguity(key);
    if (ambiguity == null) {
      return;
    }
    List<Path> dirs = paths(names);
    if (dirs.stream().noneMatch(holdsData) && !dirs.stream().allMatch(Files::isDirectory)) {
      throw new ConfigException(
          file.describeLocation(key)
              + " "
              + ambiguity
              + ", or create the directory if its name is intended");
    }
    List<Path> absolute = dirs.stream().map(Path::toAbsolutePath).toList();
    file.warn(
        key,
        ambiguity + " after moving the data. The existing directory stays in use dirs=" + absolute);
  }

  /**
   * Fails startup if a data directory with a non-ASCII name may exist, but the process's locale
   * cannot encode that name. Without this check, the server would start without the data in that
   * directory.
   *
   * @param literal the directory name, as Apache Kafka or Apache ZooKeeper would parse it from the
   *     config file
   */
  private static void rejectIfUnencodable(ConfigFile file, String key, String literal) {
    try {
      var _ = Path.of(literal);
    } catch (InvalidPathException unencodable) {
      Path pattern = path(literal.replaceFirst("(?s)[^\\p{ASCII}].*", "_"));
      if (pattern == null) {
        return;
      }
      String name = String.valueOf(pattern.getFileName());
      Pattern similar =
          Pattern.compile(Pattern.quote(name.substring(0, name.length() - 1)) + "\\P{ASCII}");
      String[] entries = pattern.toAbsolutePath().resolveSibling("").toFile().list();
      if (entries != null
          && Stream.of(entries).anyMatch(entry -> similar.matcher(entry).lookingAt())) {
        throw new ConfigException(
            file.describeLocation(key) + ": " + ConfigException.describe(unencodable));
      }
    }
  }

  /**
   * Returns the name of the directory in which Apache ZooKeeper actually stored its files. In an
   * ASCII locale, {@code java.io.File} replaces each non-ASCII character of a name with {@code ?}.
   * If ZooKeeper files exist under that garbled name and not under the configured name, the garbled
   * name is returned.
   */
  private static String nameOnDisk(String literal) {
    String ascii = new String(literal.getBytes(US_ASCII), US_ASCII);
    boolean replaced = !ascii.equals(literal) && hasZooKeeperFiles(ascii);
    return replaced && !hasZooKeeperFiles(literal) ? ascii : literal;
  }

  private static boolean hasZooKeeperFiles(String name) {
    Path dir = path(name);
    return dir != null && contains(dir.resolve(VERSION_DIR), "{log,snapshot}.*");
  }

  private static boolean holdsZooKeeperData(Path dir) {
    return Files.isDirectory(dir.resolve(VERSION_DIR)) || Files.exists(dir.resolve("myid"));
  }

  private static boolean holdsBrokerData(Path dir) {
    return Files.exists(dir.resolve(META_FILE)) || contains(dir, "*-[0-9]*");
  }

  private static boolean contains(Path dir, String glob) {
    if (!Files.isDirectory(dir)) {
      return false;
    }
    try (DirectoryStream<Path> matches = Files.newDirectoryStream(dir, glob)) {
      return matches.iterator().hasNext();
    } catch (IOException e) {
      // Assume that an unreadable directory holds data; opening it later reports the error.
      return true;
    }
  }

  /**
   * Looks up a key in the meta.properties file of each given log directory, and returns the first
   * value found, or null.
   */
  static @Nullable String readMetaProperty(List<Path> dirs, String key) {
    for (Path dir : dirs) {
      Path meta = dir.resolve(META_FILE);
      String value = Files.isReadable(meta) ? StrictPropertiesParser.read(meta).get(key) : null;
      if (value != null) {
        return value.trim();
      }
    }
    return null;
  }

  private static @Nullable String brokerId(Map<String, String> values) {
    String id = values.getOrDefault(BROKER_ID, values.get(NODE_ID));
    return id == null ? null : id.trim();
  }

  private static List<String> logDirs(Map<String, String> values) {
    String fallback = values.getOrDefault(LOG_DIR, ConfigTable.broker().get(LOG_DIR).defaultText());
    List<String> names = new ArrayList<>();
    for (String name : values.getOrDefault(LOG_DIRS, String.valueOf(fallback)).split(",", -1)) {
      if (!name.isBlank()) {
        names.add(name);
      }
    }
    return names;
  }

  private static Map<String, String> resolved(Map<String, String> values) {
    try {
      return ConfigProviderResolver.resolve(values, System.getenv());
    } catch (ConfigException e) {
      // Use the unresolved values for now. A later startup step reports the config provider
      // reference that cannot be resolved.
      return values;
    }
  }

  /** Converts directory names to {@code Path} objects, skipping names that are not valid paths. */
  private static List<Path> paths(List<String> names) {
    List<Path> paths = new ArrayList<>();
    for (String name : names) {
      Path path = path(name);
      if (path != null) {
        paths.add(path);
      }
    }
    return paths;
  }

  private static @Nullable Path path(@Nullable String name) {
    try {
      return name == null ? null : Path.of(name.trim());
    } catch (InvalidPathException e) {
      return null;
    }
  }
}
