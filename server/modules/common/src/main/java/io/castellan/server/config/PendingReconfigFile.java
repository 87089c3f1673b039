package io.castellan.server.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A file in {@code dataDir} that stores the ensemble config proposed by a reconfig. It is used when
 * the directory of zoo.cfg is not writable, as in some containers. Without the file, the server
 * would acknowledge a proposal and then forget it on restart.
 *
 * <p>The file is ignored if the server list in the regular config files has been edited since it
 * was written. A manual edit, for example after losing a quorum, therefore takes precedence.
 */
public final class PendingReconfigFile {
  private static final String HEADER_PREFIX = "# beside ";

  private PendingReconfigFile() {}

  /** Returns the path of the file in {@code dataDir} that holds the proposed ensemble config. */
  public static Path path(Path dataDir) {
    return dataDir.resolve("ensemble.next");
  }

  /**
   * Returns the contents of the file that stores a proposed ensemble config in {@code dataDir}.
   *
   * @param inFile the membership currently in the regular config files
   */
  public static String text(Membership inFile, Membership next) {
    return header(inFile) + "\n" + next.fileText(true);
  }

  private static String header(Membership inFile) {
    return HEADER_PREFIX + inFile.fileText(true).replace('\n', ' ');
  }

  /**
   * Returns the newest proposed ensemble config, or null if there is none. A proposal can be stored
   * in {@code zoo.cfg.dynamic.next} or, if that file could not be written, in {@code dataDir}.
   */
  static @Nullable Membership latestProposal(ZkDynamicConfigFile.Contents contents, Path dataDir) {
    Membership fallback = read(path(dataDir), contents.membership());
    Membership proposed = contents.proposed();
    boolean fallbackIsNewer =
        fallback != null && (proposed == null || fallback.version() > proposed.version());
    return fallbackIsNewer ? fallback : proposed;
  }

  private static @Nullable Membership read(Path file, Membership inFile) {
    try {
      String text = Files.readString(file);
      return text.startsWith(header(inFile) + "\n") ? Membership.parse(text) : null;
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be read: " + e.getMessage());
    }
  }
}
