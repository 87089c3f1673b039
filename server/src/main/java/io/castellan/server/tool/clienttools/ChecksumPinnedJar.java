package io.castellan.server.tool.clienttools;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * A jar as listed in a dependency lock file, with its expected size and SHA-256 checksum.
 *
 * @param coordinates {@code group:artifact:version[:classifier]}
 */
record ChecksumPinnedJar(String sha256, long bytes, String coordinates) {
  private static final int CHECKSUM_PREFIX_LENGTH = 12;

  /** Creates a lock file entry with the jar's current size and SHA-256 checksum. */
  static ChecksumPinnedJar of(String coordinates, Path file) throws IOException {
    return new ChecksumPinnedJar(sha256(file), Files.size(file), coordinates);
  }

  /**
   * Returns the jar's file name in the tools directory. {@code libexec/tools/launcher.sh} derives
   * the same name. The name includes part of the jar's checksum, so different versions can share a
   * directory, and the script only has to check that the file exists.
   */
  String fileName() {
    String withoutGroup = coordinates.substring(coordinates.indexOf(':') + 1).replace(':', '-');
    return withoutGroup + "-" + sha256.substring(0, CHECKSUM_PREFIX_LENGTH) + ".jar";
  }

  /**
   * Returns whether the jar file is readable and has the size and SHA-256 checksum given in the
   * lock file.
   */
  boolean matches(Path file) throws IOException {
    return Files.isReadable(file) && Files.size(file) == bytes && sha256(file).equals(sha256);
  }

  static String sha256(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      new DigestInputStream(in, digest).transferTo(OutputStream.nullOutputStream());
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java runtime must provide SHA-256", e);
    }
  }
}
