package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import io.castellan.server.storage.MountPoints;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds data directories and mounted files at the paths that the common Kafka and ZooKeeper Docker
 * images use.
 *
 * <p>A data directory counts only if a volume is mounted there. Its existence alone means nothing:
 * Castellan's image creates all of these directories, so that new volumes inherit the right owner.
 */
final class DockerVolumePathFinder {
  /** The value of CASTELLAN_DATA_DIR in Castellan's image. */
  private static final String IMAGE_DATA_DIR = "/var/lib/castellan";

  private static final String META_PROPERTIES = "meta.properties";
  private static final String ZOOKEEPER_FILES = "version-2";

  /**
   * The name of ZooKeeper's data directory when it is inside a Kafka log directory. The name does
   * not have the topic-partition form, so it is not mistaken for a partition directory.
   */
  private static final String ZOOKEEPER_IN_LOG_DIR = "castellan-zookeeper";

  /**
   * The {@code dataDir} and {@code dataLogDir} of a ZooKeeper server, which may be the same
   * directory.
   */
  record ZooKeeperDirs(Path dataDir, Path dataLogDir) {}

  private final Path root;
  private final Path defaultDir;
  private final boolean inImage;
  private final Set<String> mountPoints;

  /**
   * Reads the container's mount points from {@code /proc/self/mountinfo}.
   *
   * @param root the root directory of the file system
   * @param chosenDir the value of CASTELLAN_DATA_DIR, or null. If the operator has set it, the
   *     default data directories of other Kafka and ZooKeeper images are ignored
   * @param fallbackDir the data directory if CASTELLAN_DATA_DIR is not set
   */
  DockerVolumePathFinder(Path root, @Nullable String chosenDir, String fallbackDir) {
    this.root = root;
    this.defaultDir = Path.of(chosenDir == null ? fallbackDir : chosenDir);
    this.inImage = IMAGE_DATA_DIR.equals(chosenDir);
    boolean chosen = chosenDir != null && !inImage;
    this.mountPoints = chosen ? Set.of() : MountPoints.read(path(MountPoints.TABLE));
  }

  Path path(String absolute) {
    return root.resolve(absolute.substring(1));
  }

  /** Returns the first of several files that exists, or null. */
  @Nullable Path firstExisting(String... files) {
    for (String file : files) {
      if (Files.isRegularFile(path(file))) {
        return path(file);
      }
    }
    return null;
  }

  /**
   * Returns the server.properties that the operator has mounted over the Docker image's sample
   * file, or null if there is none. A mount under /opt/kafka is found too, because that path is a
   * symbolic link to /opt/castellan.
   */
  @Nullable Path replacedSampleServerProperties() {
    String sample = "/opt/castellan/config/server.properties";
    return inImage && isOnVolume(sample, "/opt/castellan/config") ? firstExisting(sample) : null;
  }

  /**
   * Returns whether a volume is mounted at {@code dir} or at one of its ancestors, up to and
   * including {@code top}.
   */
  private boolean isOnVolume(String dir, String top) {
    return mountPoints.stream()
        .anyMatch(point -> point.startsWith(top) && (dir + "/").startsWith(point + "/"));
  }

  /**
   * Chooses the broker's log directory among the default paths of common Kafka images. Prefers a
   * directory that holds data, and otherwise the first one on a mounted volume.
   *
   * @param brokerId the configured broker id, or an empty string
   */
  Path kafkaLogDir(String hostName, String brokerId) {
    List<Path> candidates = new ArrayList<>();
    addIfOnVolume(candidates, "/var/lib/kafka/data", "/var/lib/kafka");
    addIfOnVolume(candidates, "/bitnami/kafka/data", "/bitnami");
    if (mountPoints.contains("/kafka")) {
      candidates.addAll(wurstmeisterLogDirs(hostName, brokerId));
    } else {
      addIfOnVolume(candidates, "/kafka/kafka-logs-" + hostName, "/kafka");
    }
    addIfOnVolume(candidates, "/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs");
    addIfOnVolume(candidates, "/tmp/kafka-logs", "/tmp/kafka-logs");
    candidates.add(defaultDir.resolve("kafka"));
    return choose(candidates, DockerVolumePathFinder::holdsKafkaData, "KAFKA_LOG_DIRS");
  }

  private void addIfOnVolume(List<Path> candidates, String dir, String top) {
    if (isOnVolume(dir, top)) {
      candidates.add(path(dir));
    }
  }

  /**
   * Returns the directories where the wurstmeister/kafka Docker image may have stored this broker's
   * logs. That image puts the container's host name in the directory name, and the host name can
   * change when the container is recreated. The result therefore includes directories with other
   * host names, unless they hold another broker's data.
   */
  private List<Path> wurstmeisterLogDirs(String hostName, String brokerId) {
    Path own = path("/kafka/kafka-logs-" + hostName);
    List<Path> dirs = new ArrayList<>(List.of(own));
    if (!holdsKafkaData(own)) {
      boolean anyId = brokerId.isEmpty() || brokerId.equals("-1");
      for (Path dir : list(path("/kafka"), "kafka-logs-*")) {
        if (holdsKafkaData(dir) && (anyId || brokerId.equals(storedBrokerId(dir)))) {
          dirs.add(dir);
        }
      }
    }
    return dirs;
  }

  static boolean holdsKafkaData(Path dir) {
    return Files.exists(dir.resolve(META_PROPERTIES));
  }

  private static String storedBrokerId(Path dir) {
    Path file = dir.resolve(META_PROPERTIES);
    Properties meta = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      meta.load(in);
    } catch (IOException | IllegalArgumentException e) {
      throw new ConfigException(
          "KAFKA_LOG_DIRS is not set, and "
              + file
              + " cannot be read to find this broker's directory. Check its permissions, or set"
              + " KAFKA_LOG_DIRS");
    }
    return meta.getProperty("broker.id", meta.getProperty("node.id", "")).trim();
  }

  /**
   * Chooses ZooKeeper's {@code dataDir} and {@code dataLogDir} among the default paths of common
   * images. Prefers directories that hold data, and otherwise the first ones on a mounted volume.
   *
   * @param brokerLogDir the first log directory of the broker in this process, or null
   * @param onlyForBroker whether ZooKeeper runs only because that broker needs one
   */
  ZooKeeperDirs zooKeeperDirs(@Nullable Path brokerLogDir, boolean onlyForBroker) {
    List<ZooKeeperDirs> candidates = new ArrayList<>();
    addPair(candidates, "/var/lib/zookeeper/data", "/var/lib/zookeeper/log", "/var/lib/zookeeper");
    addPair(candidates, "/bitnami/zookeeper/data", "/bitnami/zookeeper/data", "/bitnami");
    for (String version : List.of("3.4.13", "3.4.9", "3.4.6")) {
      String home = "/opt/zookeeper-" + version;
      addPair(candidates, home + "/data", home + "/data", home);
    }
    // Use /data only if it is empty or appears to be ZooKeeper's. Outside a container, it often
    // holds unrelated files.
    if (list(path("/data"), "[!.]*").stream().allMatch(file -> file.endsWith("lost+found"))
        || mountPoints.contains("/datalog")
        || Files.exists(path("/data/myid"))
        || Files.exists(path("/data").resolve(ZOOKEEPER_FILES))) {
      addPair(candidates, "/data", "/datalog", "/data");
    }
    if (brokerLogDir != null) {
      // If the broker's log directory is on a newly mounted volume, store ZooKeeper's data there
      // too. Otherwise that data would usually go to an anonymous Docker volume, which is lost when
      // the container is recreated.
      Path nested = brokerLogDir.resolve(ZOOKEEPER_IN_LOG_DIR);
      boolean newVolume =
          inImage && !brokerLogDir.startsWith(defaultDir) && !holdsKafkaData(brokerLogDir);
      if (holdsZooKeeperFiles(nested, "*") || (onlyForBroker && newVolume)) {
        candidates.add(new ZooKeeperDirs(nested, nested));
      }
    }
    Path own = defaultDir.resolve("zookeeper");
    candidates.add(new ZooKeeperDirs(own, own));
    List<Path> dataDirs = candidates.stream().map(ZooKeeperDirs::dataDir).toList();
    Path chosen = choose(dataDirs, dir -> holdsZooKeeperFiles(dir, "*"), "ZOO_DATA_DIR");
    return candidates.get(dataDirs.indexOf(chosen));
  }

  /**
   * Adds the default dataDir and dataLogDir of a ZooKeeper Docker image to the candidate data
   * locations. If only one of the two is on a mounted volume, it is used for both snapshots and
   * transaction logs, because recovery needs both.
   */
  private void addPair(List<ZooKeeperDirs> candidates, String data, String log, String top) {
    boolean hasData = isOnVolume(data, top);
    boolean hasLog = isOnVolume(log, top) && !holdsZooKeeperFiles(path(data), "log.*");
    if (hasData || hasLog) {
      candidates.add(new ZooKeeperDirs(path(hasData ? data : log), path(hasLog ? log : data)));
    }
  }

  /** Returns the dataLogDir that the common ZooKeeper images use with the given dataDir. */
  Path dataLogDirOf(Path dataDir) {
    List<ZooKeeperDirs> pairs = new ArrayList<>();
    addPair(pairs, "/var/lib/zookeeper/data", "/var/lib/zookeeper/log", "/var/lib/zookeeper");
    addPair(pairs, "/data", "/datalog", "/data");
    return pairs.stream()
        .filter(pair -> pair.dataDir().equals(dataDir))
        .map(ZooKeeperDirs::dataLogDir)
        .findFirst()
        .orElse(dataDir);
  }

  static boolean holdsZooKeeperFiles(Path dir, String glob) {
    return !list(dir.resolve(ZOOKEEPER_FILES), glob).isEmpty();
  }

  private static Path choose(List<Path> candidates, Predicate<Path> holdsData, String variable) {
    List<Path> withData = candidates.stream().filter(holdsData).toList();
    if (withData.size() > 1) {
      throw new ConfigException(
          variable
              + " is not set, and several directories hold data: "
              + withData
              + ". Set it to the one to use");
    }
    return (withData.isEmpty() ? candidates : withData).get(0);
  }

  /**
   * Lists the files in a directory that match a glob. Returns an empty list if the directory is
   * missing or unreadable.
   */
  private static List<Path> list(Path dir, String glob) {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(dir, glob)) {
      stream.forEach(files::add);
    } catch (IOException missingOrUnreadable) {
      return List.of();
    }
    files.sort(null);
    return files;
  }
}
