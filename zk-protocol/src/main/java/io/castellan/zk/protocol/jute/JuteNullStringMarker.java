package io.castellan.zk.protocol.jute;

/**
 * The marker for a null string in a record component that is never a Java {@code null}.
 *
 * <p>Jute allows a null string anywhere, and some clients (kazoo) encode every empty string as one.
 * Apache ZooKeeper treats null and empty differently, and a follower must forward what it received,
 * so the difference has to survive decoding. {@link JuteReader#readStringOrMarker} returns the
 * marker for a length of -1, and {@link JuteWriter#writeString} encodes it as -1 again.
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

  /** Returns a decoded string for a log line, with {@code "null"} in place of the marker. */
  public static String printable(String value) {
    return is(value) ? "null" : value;
  }
}
