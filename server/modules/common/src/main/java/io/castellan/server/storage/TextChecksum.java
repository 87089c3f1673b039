package io.castellan.server.storage;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Protects the text of a side file with a last line that holds its CRC-32C. */
public final class TextChecksum {
  private static final String LABEL = "crc32c=";

  private TextChecksum() {}

  /** Returns the text, which must end in a newline, followed by its checksum. */
  public static String append(String text) {
    return text + LABEL + Integer.toHexString(of(text)) + "\n";
  }

  /**
   * Returns the text without its checksum. Text that has none, as earlier releases wrote it, is
   * returned unchanged.
   *
   * @throws StorageException if the checksum does not match
   */
  public static String verify(String stored, Path file) {
    int at = stored.lastIndexOf(LABEL);
    if (at < 0) {
      return stored;
    }
    String text = stored.substring(0, at);
    if (!append(text).equals(stored)) {
      throw StorageException.corrupt(file, "the checksum does not match");
    }
    return text;
  }

  public static int of(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return (int) crc.getValue();
  }
}
