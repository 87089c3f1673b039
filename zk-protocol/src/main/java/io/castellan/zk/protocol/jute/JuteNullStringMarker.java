package io.castellan.zk.protocol.jute;

/**
 * A sentinel string that represents a null Jute string in fields that must never be a Java {@code
 * null}.
 *
 * <p>Jute allows a null string anywhere, and some clients (kazoo) encode every empty string as
 * null. Apache ZooKeeper treats null and empty differently, and a follower must forward what it
 * received, so the difference has to survive decoding. {@link JuteReader#readStringOrMarker}
 * returns the marker for a length of -1, and {@link JuteWriter#writeString} encodes the marker as
 * -1 again.
 */
public final class JuteNullStringMarker {
  /**
   * The marker that stands for a null Jute string. It starts with an unpaired surrogate, which
   * UTF-8 decoding never produces, so no string on the wire is equal to it. It is not a valid znode
   * path.
   */
  public static final String MARKER = (char) 0xdc00 + "null";

  private JuteNullStringMarker() {}

  /** Returns whether a decoded string was null on the wire. */
  public static boolean is(String value) {
    return MARKER.equals(value);
  }

  /**
   * Returns the string in a form for logging: {@code "null"} if it is the marker that stands for a
   * null string, and otherwise the string itself.
   */
  public static String printable(String value) {
    return is(value) ? "null" : value;
  }
}
