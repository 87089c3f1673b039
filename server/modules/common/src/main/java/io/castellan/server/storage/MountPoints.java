package io.castellan.server.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** Reads Linux's table of mounts. */
public final class MountPoints {
  public static final String TABLE = "/proc/self/mountinfo";
  private static final int MOUNT_POINT_FIELD = 4;

  private MountPoints() {}

  /** Returns the paths of the mount points, or none if the table cannot be read. */
  public static Set<String> read(Path table) {
    Set<String> mountPoints = new HashSet<>();
    try {
      for (String line :
          new String(Files.readAllBytes(table), StandardCharsets.UTF_8).split("\n", -1)) {
        if (!line.isEmpty()) {
          // The kernel writes spaces and backslashes as octal escapes.
          mountPoints.add(line.split(" ", -1)[MOUNT_POINT_FIELD].translateEscapes());
        }
      }
    } catch (IOException notLinux) {
      return Set.of();
    }
    return mountPoints;
  }
}
