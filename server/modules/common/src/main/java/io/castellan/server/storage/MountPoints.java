package io.castellan.server.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads Linux's table of mounts. */
public final class MountPoints {
  public static final String TABLE = "/proc/self/mountinfo";
  private static final int SOURCE_FIELD = 3;
  private static final int MOUNT_POINT_FIELD = 4;
  private static final int OPTIONS_FIELD = 5;

  /**
   * A line of the table.
   *
   * @param source the mounted directory's path within its own file system
   * @param type the type of that file system
   */
  public record Mount(String point, String source, String type, boolean writable) {}

  private MountPoints() {}

  /** Returns the paths of the mount points, or none if the table cannot be read. */
  public static Set<String> read(Path table) {
    Set<String> mountPoints = new HashSet<>();
    for (Mount mount : mounts(table)) {
      mountPoints.add(mount.point());
    }
    return mountPoints;
  }

  /** Returns the mounts in the table's order, or none if it cannot be read. */
  public static List<Mount> mounts(Path table) {
    List<Mount> mounts = new ArrayList<>();
    try {
      for (String line :
          new String(Files.readAllBytes(table), StandardCharsets.UTF_8).split("\n", -1)) {
        if (!line.isEmpty()) {
          List<String> fields = List.of(line.split(" ", -1));
          // The kernel writes spaces and backslashes as octal escapes. "-" ends the optional
          // fields.
          mounts.add(
              new Mount(
                  fields.get(MOUNT_POINT_FIELD).translateEscapes(),
                  fields.get(SOURCE_FIELD),
                  fields.get(fields.indexOf("-") + 1),
                  fields.get(OPTIONS_FIELD).startsWith("rw")));
        }
      }
    } catch (IOException notLinux) {
      return List.of();
    }
    return mounts;
  }
}
