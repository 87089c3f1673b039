package io.castellan.server.startup;

import io.castellan.server.config.ZooDisk;
import io.castellan.server.startup.ContainerMounts.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Warns of data directories that will be lost with their container. It moves nothing. */
public final class VolumeCheck {
  /** Exists only in Castellan's image. Other containers may be as permanent as a machine. */
  private static final String IMAGE_MARKER = "opt/castellan/docker/castellan-entrypoint";

  private static final String LOG_DIRS = "log.dirs";
  private static final String METADATA_DIR = "metadata.log.dir";
  private static final String NODE_DIR = "RABBITMQ_MNESIA_DIR";
  private static final String KAFKA_FILE = "meta.properties";
  private static final String ZOOKEEPER_FILE = "version-2";
  private static final Set<String> SCRATCH = Set.of("/tmp", "/var/tmp", "/run", "/dev/shm");

  /**
   * A data directory.
   *
   * @param key the setting that moves it
   * @param name what to call it on a volume
   * @param marker a file by which to recognize such a directory, or null
   */
  private record DataDir(
      String contents, Path path, String key, String name, @Nullable String marker) {
    DataDir {
      path = path.toAbsolutePath().normalize();
    }
  }

  private final ContainerMounts mounts;
  private final List<DataDir> dirs;
  private final UnaryOperator<String> settingOf;

  private VolumeCheck(ContainerMounts mounts, List<DataDir> dirs, UnaryOperator<String> settingOf) {
    this.mounts = mounts;
    this.dirs = dirs;
    this.settingOf = settingOf;
  }

  /**
   * Returns a log line for each such directory.
   *
   * @param fromEnv null if the config comes from files
   * @param root the root directory of the file system
   */
  public static List<String> warnings(
      ServerConfig config,
      @Nullable EnvVarConfigLoader fromEnv,
      Map<String, String> environment,
      Path root) {
    if (!Files.exists(root.resolve(IMAGE_MARKER))) {
      return List.of();
    }
    ContainerMounts mounts = new ContainerMounts(root);
    if (!mounts.areKnown()) {
      return List.of();
    }
    List<DataDir> dirs = dataDirs(config, environment);
    VolumeCheck check =
        new VolumeCheck(mounts, dirs, fromEnv == null ? key -> key : fromEnv::settingOf);
    return dirs.stream().flatMap(dir -> check.warning(dir).stream()).toList();
  }

  private static List<DataDir> dataDirs(ServerConfig config, Map<String, String> environment) {
    List<DataDir> dirs = new ArrayList<>();
    if (config.broker() != null) {
      for (Path dir : config.broker().logs().dirs()) {
        boolean hasAmqp = dirs.isEmpty() && config.amqp() != null;
        String contents = hasAmqp ? "Kafka's and AMQP's data" : "Kafka's data";
        String name = dirs.isEmpty() ? "kafka" : "kafka" + (dirs.size() + 1);
        dirs.add(new DataDir(contents, dir, LOG_DIRS, name, KAFKA_FILE));
      }
    } else if (config.amqp() != null) {
      String key = environment.containsKey(NODE_DIR) ? NODE_DIR : "RABBITMQ_MNESIA_BASE";
      dirs.add(new DataDir("AMQP's data", config.amqp().dataDir(), key, "mnesia", null));
    }
    if (config.kraft() != null) {
      Path dir = config.kraft().node().metadataDir();
      String key = config.kraft().settings().isSet(METADATA_DIR) ? METADATA_DIR : LOG_DIRS;
      if (dirs.stream().noneMatch(other -> other.path.equals(dir))) {
        dirs.add(new DataDir("The KRaft metadata", dir, key, "metadata", KAFKA_FILE));
      }
    }
    if (config.zooKeeper() != null) {
      ZooDisk disk = config.zooKeeper().disk();
      dirs.add(
          new DataDir("ZooKeeper's data", disk.dataDir(), "dataDir", "zookeeper", ZOOKEEPER_FILE));
      if (!disk.dataLogDir().equals(disk.dataDir())) {
        dirs.add(
            new DataDir(
                "ZooKeeper's transaction log",
                disk.dataLogDir(),
                "dataLogDir",
                "txnlog",
                ZOOKEEPER_FILE));
      }
    }
    return dirs;
  }

  private Optional<String> warning(DataDir dir) {
    Path point = pointOf(dir);
    Kind kind = mounts.kindOf(point);
    if (kind == Kind.VOLUME) {
      return Optional.empty();
    }
    List<Path> volumes = mounts.dataVolumes();
    List<Path> unused =
        volumes.stream().filter(volume -> dirsOn(volume).findAny().isEmpty()).toList();
    // Whoever mounts an emptyDir or a tmpfs for the data wants it to be temporary.
    boolean temporary = kind == Kind.EMPTY_DIR || kind == Kind.MEMORY;
    if (temporary && unused.isEmpty() && !SCRATCH.contains(point.toString())) {
      return Optional.empty();
    }
    Path mountAt = kind == Kind.ANONYMOUS ? point : dir.path;
    String advice =
        Stream.concat(unused.stream(), volumes.stream().filter(volume -> canShare(volume, dir)))
            .findFirst()
            .map(volume -> adviceToUse(volume, dir, unused))
            .orElse("To keep it, mount a named volume or a PersistentVolumeClaim at " + mountAt);
    return Optional.of(
        "%s in %s is on no persistent volume, but on %s, and will be lost when the container is replaced. %s"
            .formatted(dir.contents, dir.path, kind.description, advice));
  }

  /** ZooKeeper writes only below version-2, so a volume there holds its data too. */
  private Path pointOf(DataDir dir) {
    return mounts.pointOf(
        ZOOKEEPER_FILE.equals(dir.marker) ? dir.path.resolve(ZOOKEEPER_FILE) : dir.path);
  }

  private Stream<DataDir> dirsOn(Path volume) {
    return dirs.stream().filter(dir -> pointOf(dir).equals(volume));
  }

  /** A Kafka directory tolerates no foreign subdirectory, and two on one disk gain nothing. */
  private boolean canShare(Path volume, DataDir dir) {
    return dirsOn(volume)
        .noneMatch(other ->
            other.key.equals(dir.key)
                || (other.path.equals(volume) && KAFKA_FILE.equals(other.marker)));
  }

  private String adviceToUse(Path volume, DataDir dir, List<Path> unused) {
    Path target = volume.resolve(dir.name);
    if (unused.contains(volume) && holdsDataLike(dir, volume)) {
      target = volume; // Another image, or an earlier setting, has left its data there.
    } else if (!mounts.pointOf(target).equals(volume)) {
      target = volume.resolve(dir.name + "-data");
    }
    String setting = settingOf.apply(dir.key);
    String change =
        dirs.stream().filter(other -> other.key.equals(dir.key)).count() > 1
            ? "replace %s with %s in %s".formatted(dir.path, target, setting)
            : "set %s=%s".formatted(setting, target);
    String finding =
        unused.size() > 1
            ? unused.stream()
                .map(Path::toString)
                .collect(Collectors.joining(", ", "The volumes at ", " are not used"))
            : "The volume at "
                + volume
                + (unused.isEmpty() ? " is not used for it" : " is not used");
    if (pointOf(dir).startsWith(volume)) {
      finding += ", because the mount at " + pointOf(dir) + " covers that part of " + volume;
    }
    String move =
        holdsDataLike(dir, target)
            ? "but copy nothing over the data that is already there"
            : "and move any existing data there";
    return "%s. To use %s, %s %s".formatted(finding, volume, change, move);
  }

  private boolean holdsDataLike(DataDir dir, Path other) {
    return dir.marker != null && Files.exists(mounts.file(other.resolve(dir.marker)));
  }
}
