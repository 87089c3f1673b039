package io.castellan.server.startup;

import io.castellan.server.storage.MountPoints;
import io.castellan.server.storage.MountPoints.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Tells a container's volumes from its other mounts. A mount of unknown origin is a volume. */
final class ContainerMounts {
  enum Kind {
    CONTAINER("the container's own file system"),
    ANONYMOUS("an anonymous volume"),
    EMPTY_DIR("an emptyDir"),
    MEMORY("a tmpfs"),
    VOLUME("a volume");

    final String description;

    Kind(String description) {
      this.description = description;
    }
  }

  /** Where Docker and Podman, containerd, and CRI-O keep what they create for an image's VOLUME. */
  private static final Pattern ANONYMOUS_SOURCE =
      Pattern.compile(
          ".*/\\p{XDigit}{64}/(_data|volumes/\\p{XDigit}{64}|userdata/mounts/\\p{XDigit}+)");

  /** Mounts that are evidently for something else. Compose mounts these writable by default. */
  private static final Pattern NOT_FOR_DATA =
      Pattern.compile(
          "^/(proc|sys|dev|etc|run|var/run|var/log|logs|docker-entrypoint-initdb\\.d)(/|$)"
              + "|\\b(conf|configs?|secrets?|certs?|ssl|tls|scripts?|plugins?|libs|jmx|backups?)\\b");

  private static final Path TOP = Path.of("/");

  private final Path root;
  private final Map<Path, Mount> mounts = new HashMap<>();

  /** Reads the mounts. All other paths are as the container sees them, below {@code root}. */
  ContainerMounts(Path root) {
    this.root = root;
    for (Mount mount : MountPoints.mounts(file(Path.of(MountPoints.TABLE)))) {
      try {
        mounts.put(Path.of(mount.point()), mount);
      } catch (InvalidPathException ignored) {
        // The locale cannot encode the name, so no data directory is below it.
      }
    }
  }

  boolean areKnown() {
    return !mounts.isEmpty();
  }

  Path file(Path path) {
    return root.resolve(TOP.relativize(path));
  }

  /** Returns the mount point of a directory, which need not exist yet. */
  Path pointOf(Path dir) {
    Path point = withoutLinks(dir);
    while (point != null && !mounts.containsKey(point)) {
      point = point.getParent();
    }
    return point == null ? TOP : point;
  }

  private Path withoutLinks(Path dir) {
    try {
      return TOP.resolve(root.toRealPath().relativize(file(dir).toRealPath()));
    } catch (IOException missing) {
      Path parent = dir.getParent();
      return parent == null ? dir : withoutLinks(parent).resolve(parent.relativize(dir));
    }
  }

  Kind kindOf(Path point) {
    Mount mount = mounts.get(point);
    if (mount == null || point.equals(TOP)) {
      return Kind.CONTAINER;
    } else if (ANONYMOUS_SOURCE.matcher(mount.source()).matches()) {
      return Kind.ANONYMOUS;
    } else if (mount.source().contains("/kubernetes.io~empty-dir/")) {
      return Kind.EMPTY_DIR;
    }
    return mount.type().equals("tmpfs") ? Kind.MEMORY : Kind.VOLUME;
  }

  /**
   * Returns the volumes that could hold data, the likeliest first. Kubernetes mounts Secrets and
   * ConfigMaps read-only.
   */
  List<Path> dataVolumes() {
    return mounts.values().stream()
        .filter(mount -> mount.writable() && !NOT_FOR_DATA.matcher(mount.point()).find())
        .map(mount -> Path.of(mount.point()))
        .filter(point -> kindOf(point) == Kind.VOLUME && Files.isDirectory(file(point)))
        .sorted(
            Comparator.comparing((Path point) -> !point.toString().contains("data"))
                .thenComparing(Comparator.naturalOrder()))
        .toList();
  }
}
