package io.castellan.server.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Stores a proposed ensemble config in {@code dataDir} when it cannot be written next to zoo.cfg,
 * for example in a container's read-only config directory. Otherwise a member would acknowledge a
 * proposal that it forgets on restart.
 *
 * <p>The file is valid only while the config files still have the membership that they had when it
 * was written, so a manual edit, for example after losing a quorum, takes precedence.
 */
public final class ProposedEnsembleConfigFile {
  private static final String HEADER_PREFIX = "# beside ";

  private ProposedEnsembleConfigFile() {}

  /** Returns the path of the file. */
  public static Path path(Path dataDir) {
    return dataDir.resolve("ensemble.next");
  }

  /**
   * Returns the text of the fallback file for a proposed ensemble config.
   *
   * @param inFile the membership in the regular config files, which a restart would use without the
   *     fallback file
   */
  public static String text(Membership inFile, Membership next) {
    return header(inFile) + "\n" + next.fileText(true);
  }

  private static String header(Membership inFile) {
    return HEADER_PREFIX + inFile.fileText(true).replace('\n', ' ');
  }

  /**
   * Returns the newer of the proposed ensemble configs in the fallback file and in {@code
   * zoo.cfg.dynamic.next}, or null if there is none.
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
