package io.castellan.server.config;

import static java.util.stream.Collectors.toUnmodifiableSet;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Reads {@code cordoned.log.dirs}: the log directories that take no new replicas (KIP-1066). */
public final class CordonSettings {
  public static final String KEY = "cordoned.log.dirs";

  private CordonSettings() {}

  /** Returns the absolute paths. An entry that is no longer in {@code log.dirs} is left out. */
  public static Set<Path> dirs(Settings settings) {
    return logDirs(settings).stream()
        .filter(listed(settings)::contains)
        .map(Path::of)
        .collect(toUnmodifiableSet());
  }

  public static boolean coversAllDirs(Settings settings) {
    return listed(settings).containsAll(logDirs(settings));
  }

  /** Throws a {@link ConfigException} if an entry is not a log directory. */
  public static void check(Settings settings) {
    if (!logDirs(settings).containsAll(listed(settings))) {
      throw new ConfigException(
          KEY
              + ": "
              + String.join(",", settings.getList(KEY))
              + " has an entry that is not in log.dirs. List only log directories, or set it to * for all");
    }
  }

  private static Set<String> listed(Settings settings) {
    List<String> entries = settings.getList(KEY);
    return entries.equals(List.of("*")) ? logDirs(settings) : absolute(entries);
  }

  private static Set<String> logDirs(Settings settings) {
    return absolute(LogSettings.dirs(settings).stream().map(Path::toString).toList());
  }

  /** Returns a list's entries in a form in which two spellings of a directory are equal. */
  public static Set<String> absolute(List<String> entries) {
    Set<String> paths = new HashSet<>();
    for (String entry : entries) {
      try {
        paths.add(Path.of(entry).toAbsolutePath().normalize().toString());
      } catch (InvalidPathException e) {
        paths.add(entry);
      }
    }
    return paths;
  }
}
