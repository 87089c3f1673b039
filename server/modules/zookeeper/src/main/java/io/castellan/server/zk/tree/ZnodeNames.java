package io.castellan.server.zk.tree;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes znode names as bare byte arrays, which saves one String object per znode.
 *
 * <p>An ASCII name is stored as its bytes. Any other name is stored as the marker {@link #WIDE},
 * which is not an ASCII byte, followed by two bytes per UTF-16 code unit. Every string round-trips,
 * even one with unpaired surrogates, which a snapshot may contain.
 */
final class ZnodeNames {
  private static final byte WIDE = -1;

  private ZnodeNames() {}

  /**
   * Returns the compact byte encoding of the znode name at indexes {@code from} to {@code end} of
   * the path.
   */
  static byte[] of(String path, int from, int end) {
    byte[] name = new byte[end - from];
    for (int i = from; i < end; i++) {
      char c = path.charAt(i);
      if (c >= 0x80) {
        return wide(path, from, end);
      }
      name[i - from] = (byte) c;
    }
    return name;
  }

  private static byte[] wide(String path, int from, int end) {
    byte[] name = new byte[1 + 2 * (end - from)];
    name[0] = WIDE;
    for (int i = from, at = 1; i < end; i++) {
      name[at++] = (byte) (path.charAt(i) >> 8);
      name[at++] = (byte) path.charAt(i);
    }
    return name;
  }

  /** Converts a znode name from its compact byte encoding to a string. */
  static String decode(byte[] name) {
    if (!isWide(name)) {
      return new String(name, StandardCharsets.ISO_8859_1);
    }
    char[] text = new char[name.length / 2];
    for (int i = 0; i < text.length; i++) {
      text[i] = wideAt(name, i);
    }
    return new String(text);
  }

  /**
   * Returns the {@code String.hashCode()} of a znode name that is given in its compact byte
   * encoding.
   */
  static int hash(byte[] name) {
    int hash = 0;
    if (isWide(name)) {
      for (int i = 0; i < name.length / 2; i++) {
        hash = 31 * hash + wideAt(name, i);
      }
    } else {
      for (byte c : name) {
        hash = 31 * hash + c;
      }
    }
    return hash;
  }

  /**
   * Returns the {@code String.hashCode()} of the given range of a path, without allocating a
   * substring.
   */
  static int hash(String path, int from, int end) {
    int hash = 0;
    for (int i = from; i < end; i++) {
      hash = 31 * hash + path.charAt(i);
    }
    return hash;
  }

  /** Returns whether two encoded names are equal. */
  static boolean equal(byte[] name, byte[] other) {
    return Arrays.equals(name, other);
  }

  /** Returns whether an encoded name equals the given range of a path. */
  static boolean matches(byte[] name, String path, int from, int end) {
    if (isWide(name)) {
      return Arrays.equals(name, of(path, from, end));
    }
    if (name.length != end - from) {
      return false;
    }
    for (int i = 0; i < name.length; i++) {
      if (name[i] != path.charAt(from + i)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isWide(byte[] name) {
    return name.length > 0 && name[0] == WIDE;
  }

  private static char wideAt(byte[] name, int index) {
    return (char) ((name[1 + 2 * index] & 0xff) << 8 | (name[2 + 2 * index] & 0xff));
  }
}
