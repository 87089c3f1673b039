package io.castellan.server.storage;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * What {@code castellan inspect} and {@code castellan accept-loss} say of one directory. Making a
 * report changes no file, and works while the server runs.
 *
 * @param kind what the directory is, such as "log directory"
 * @param facts sentences about what it holds
 * @param losses what the server waits for
 */
public record DirectoryReport(Path directory, String kind, List<String> facts, List<Loss> losses) {
  /**
   * Something that is missing, and that only the operator can give up.
   *
   * @param problem sentences that say what is missing, and how to bring it back
   * @param consequence sentences that say what is lost by going on without it
   * @param accept makes the server go on. It takes any lock that it needs, and throws {@link
   *     StorageException} if it fails
   */
  public record Loss(String problem, String consequence, Runnable accept) {}

  /** Returns the command that a log line names as its last remedy, in quotation marks. */
  public static String acceptCommand(Collection<Path> directories) {
    return directories.stream()
        .map(directory -> directory.toAbsolutePath().toString())
        .map(path -> path.matches("[\\w/.@:,+=-]*") ? path : "'" + path.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" ", "\"castellan accept-loss ", "\""));
  }
}
