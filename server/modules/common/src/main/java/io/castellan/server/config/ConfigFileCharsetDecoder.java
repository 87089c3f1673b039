package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A text file saved by an operator, decoded into lines. All config files are decoded by this class.
 *
 * <p>UTF-16 is recognized by its byte order mark or its zero bytes. Any other file is read as UTF-8
 * if it is valid UTF-8, as GBK if it looks like Chinese text, and otherwise as ISO-8859-1. A UTF-8
 * line that was pasted into a GBK or ISO-8859-1 file is still read as UTF-8. Every line encodes
 * back to its original bytes.
 */
public final class ConfigFileCharsetDecoder {
  private static final int MAX_BYTES = 4 << 20;
  private static final int MAX_LISTED = 10;
  private static final char BYTE_ORDER_MARK = '\ufeff';

  /** The charset used to decode Chinese text. GB18030 is a superset of GBK and GB2312. */
  private static final String GBK = "GB18030";

  /**
   * One line, without its terminator and without the file's byte order mark.
   *
   * @param charset the charset that the line was decoded with
   */
  public record Line(String text, Charset charset) {
    /**
     * Decodes part of this line again, with the given charset instead of the detected one. This
     * gives a non-ASCII password the same value as Apache Kafka would read. Text from a UTF-16 file
     * is returned unchanged, because Apache Kafka cannot read such a file at all.
     */
    public String readAs(Charset assumed, String part) {
      return isUtf16(charset) ? part : new String(part.getBytes(charset), assumed);
    }
  }

  private final byte[] bytes;
  private final Charset charset;
  private final boolean byteOrderMark;
  private final List<Line> lines = new ArrayList<>();

  private ConfigFileCharsetDecoder(byte[] bytes) {
    this.bytes = bytes;
    Charset utf16 = utf16(bytes);
    boolean utf8Mark = startsWith(bytes, 0xef, 0xbb, 0xbf);
    if (utf16 != null) {
      String text = new String(bytes, utf16);
      charset = utf16;
      byteOrderMark = text.charAt(0) == BYTE_ORDER_MARK;
      for (String line : text.substring(byteOrderMark ? 1 : 0).lines().toList()) {
        lines.add(new Line(line, utf16));
      }
      return;
    }
    byte[] body = utf8Mark ? Arrays.copyOfRange(bytes, 3, bytes.length) : bytes;
    List<byte[]> encoded = new ArrayList<>();
    for (String line : new String(body, ISO_8859_1).lines().toList()) {
      encoded.add(line.getBytes(ISO_8859_1));
    }
    byteOrderMark = utf8Mark;
    charset = isValid(body, UTF_8) ? UTF_8 : legacyCharset(encoded);
    for (byte[] line : encoded) {
      Charset lineCharset = charsetOf(line);
      lines.add(new Line(new String(line, lineCharset), lineCharset));
    }
  }

  /** Decodes the contents of a file. */
  public static ConfigFileCharsetDecoder of(byte[] bytes) {
    return new ConfigFileCharsetDecoder(bytes);
  }

  /**
   * Reads and decodes a file.
   *
   * @throws ConfigException naming the file, if it cannot be read or is larger than 4 MiB
   */
  public static ConfigFileCharsetDecoder read(Path file) {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw new ConfigException(file + ": no such file");
    } catch (AccessDeniedException e) {
      throw new ConfigException(file + ": cannot be read: permission denied");
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be read: " + e.getMessage());
    }
    if (bytes.length > MAX_BYTES) {
      throw new ConfigException(
          file
              + ": the file is larger than 4 MiB, which is too large for a configuration file."
              + " Check the path");
    }
    return new ConfigFileCharsetDecoder(bytes);
  }

  /** Returns the lines, with line 1 at index 0. */
  public List<Line> lines() {
    return lines;
  }

  /**
   * Returns "UTF-16 text" or "byte order mark" if the file uses one of these, neither of which
   * Apache Kafka and Apache ZooKeeper support. Otherwise returns null.
   */
  public @Nullable String unsupportedEncoding() {
    if (isUtf16(charset)) {
      return "UTF-16 text";
    }
    return byteOrderMark ? "byte order mark" : null;
  }

  /**
   * Builds the warning that Apache Kafka or Apache ZooKeeper would parse a config file differently
   * from Castellan.
   */
  public static String differenceWarning(Path file, String product, List<String> differences) {
    int more = differences.size() - MAX_LISTED;
    return file
        + ": "
        + product
        + " would read this file differently ("
        + String.join("; ", more > 0 ? differences.subList(0, MAX_LISTED) : differences)
        + (more > 0 ? "; and " + more + " more" : "")
        + "). Correct it before you use it with "
        + product;
  }

  /** Returns whether the character is whitespace, including no-break and zero-width spaces. */
  public static boolean isBlank(char c) {
    if (c < 0x80) {
      return c == ' ' || c == '\t' || c == '\f';
    }
    return Character.isSpaceChar(c) || c == '\u200b' || c == '\u2060' || c == BYTE_ORDER_MARK;
  }

  /**
   * Returns the ASCII form of a full-width {@code = : , ; #}, and any other character unchanged.
   */
  public static char toHalfWidth(char c) {
    return switch (c) {
      case '＝' -> '=';
      case '：' -> ':';
      case '，' -> ',';
      case '；' -> ';';
      case '＃' -> '#';
      default -> c;
    };
  }

  byte[] bytes() {
    return bytes;
  }

  /**
   * Encodes an edited list of lines in the file's original encoding. Each line must come from this
   * file or be ASCII.
   */
  byte[] encode(List<Line> edited) {
    if (isUtf16(charset)) {
      StringBuilder text = new StringBuilder().append(BYTE_ORDER_MARK);
      edited.forEach(line -> text.append(line.text()).append('\n'));
      return text.toString().getBytes(charset);
    }
    // Write the byte order mark only if the edit did not change which line comes first. Apache
    // Kafka and Apache ZooKeeper read the mark as part of the first key, so it would corrupt the
    // key of a different first line.
    boolean marked = byteOrderMark && !lines.isEmpty() && edited.indexOf(lines.get(0)) == 0;
    StringBuilder text = new StringBuilder(marked ? "\u00ef\u00bb\u00bf" : "");
    edited.forEach(line -> text.append(line.readAs(ISO_8859_1, line.text())).append('\n'));
    return text.toString().getBytes(ISO_8859_1);
  }

  private Charset charsetOf(byte[] line) {
    if (charset.equals(UTF_8)) {
      return UTF_8;
    }
    if (!isValid(line, UTF_8)) {
      return charset;
    }
    // A GBK line can be valid UTF-8 by accident. Chinese characters take three bytes in UTF-8, so a
    // line without any three-byte sequence is read as GBK.
    boolean twoByte = new String(line, UTF_8).chars().allMatch(c -> c < 0x800);
    return twoByte && charset.name().equals(GBK) && isValid(line, charset) ? charset : UTF_8;
  }

  private static boolean isUtf16(Charset charset) {
    return charset.equals(UTF_16LE) || charset.equals(UTF_16BE);
  }

  private static @Nullable Charset utf16(byte[] bytes) {
    if (startsWith(bytes, 0xff, 0xfe)) {
      return UTF_16LE;
    }
    if (startsWith(bytes, 0xfe, 0xff)) {
      return UTF_16BE;
    }
    // There is no byte order mark, so detect UTF-16 by its zero bytes: ASCII text in UTF-16 has a
    // zero in every other byte.
    int little = 0;
    int big = 0;
    for (int i = 0; i + 1 < bytes.length; i += 2) {
      little += bytes[i] != 0 && bytes[i + 1] == 0 ? 1 : 0;
      big += bytes[i] == 0 && bytes[i + 1] != 0 ? 1 : 0;
    }
    if (Math.max(little, big) <= bytes.length / 8 + 1) {
      return null;
    }
    return little > big ? UTF_16LE : UTF_16BE;
  }

  /**
   * Guesses whether a file that is not UTF-8 is GBK or ISO-8859-1. Validity alone cannot decide,
   * because most ISO-8859-1 text is also valid GBK. The guess is GBK if the non-ASCII bytes look
   * like Chinese characters: pairs of bytes at or above 0xA1 that are not inside an ASCII word.
   */
  private static Charset legacyCharset(List<byte[]> lines) {
    if (!Charset.isSupported(GBK)) {
      return ISO_8859_1;
    }
    Charset gbk = Charset.forName(GBK);
    int score = 0;
    for (byte[] line : lines) {
      if (isValid(line, UTF_8)) {
        continue;
      }
      if (!isValid(line, gbk)) {
        return ISO_8859_1;
      }
      for (int i = 0; i + 1 < line.length; i++) {
        if (line[i] < 0) {
          int lead = line[i] & 0xff;
          int trail = line[i + 1] & 0xff;
          boolean fourBytes = trail >= '0' && trail <= '9';
          boolean inWord = lead > 0xa3 && isLetter(line, i - 1) && isLetter(line, i + 2);
          score += fourBytes || (lead >= 0xa1 && trail >= 0xa1 && !inWord) ? 1 : -1;
          i += fourBytes ? 3 : 1;
        }
      }
    }
    return score > 0 ? gbk : ISO_8859_1;
  }

  private static boolean isLetter(byte[] line, int at) {
    return at >= 0 && at < line.length && line[at] > 0 && Character.isLetter(line[at]);
  }

  private static boolean isValid(byte[] bytes, Charset charset) {
    return Arrays.equals(bytes, new String(bytes, charset).getBytes(charset));
  }

  private static boolean startsWith(byte[] bytes, int... prefix) {
    for (int i = 0; i < prefix.length; i++) {
      if (i == bytes.length || bytes[i] != (byte) prefix[i]) {
        return false;
      }
    }
    return true;
  }
}
