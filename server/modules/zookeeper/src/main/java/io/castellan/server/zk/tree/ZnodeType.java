package io.castellan.server.zk.tree;

/**
 * The type of a znode, which determines when it is deleted automatically. It is encoded in the
 * stored ephemeralOwner field.
 */
public enum ZnodeType {
  /** A znode that is never deleted automatically. */
  PERSISTENT,
  /** A znode that is deleted when its session closes. */
  EPHEMERAL,
  /** A znode that is deleted some time after its last child is deleted. */
  CONTAINER,
  /**
   * A znode that is deleted when it has no children and has not been modified within its time to
   * live.
   */
  TTL;

  /** The stored ephemeralOwner value of a container znode. */
  public static final long CONTAINER_OWNER = Long.MIN_VALUE;

  /** The maximum time to live of a TTL znode. */
  public static final long MAX_TTL_MS = (1L << 40) - 1;

  private static final int TOP_BYTE_SHIFT = 56;
  private static final int FEATURE_SHIFT = 40;
  private static final long EXTENDED = 0xff;
  private static final long TTL_FEATURE = 0;

  /**
   * Returns the znode type (persistent, ephemeral, container or TTL) that a stored ephemeralOwner
   * value encodes.
   */
  public static ZnodeType of(long owner, DataTreeOptions options) {
    if (owner == 0) {
      return PERSISTENT;
    } else if (owner == CONTAINER_OWNER) {
      return CONTAINER;
    } else if (options.extendedTypesEnabled()
        && (isTtlOwner(owner) || (options.emulate353TtlNodes() && owner < 0))) {
      return TTL;
    }
    return EPHEMERAL;
  }

  /** Returns whether a stored ephemeralOwner value encodes a time to live, enabled or not. */
  static boolean isTtlOwner(long owner) {
    return owner >>> FEATURE_SHIFT == (EXTENDED << 16 | TTL_FEATURE);
  }

  /** Returns the stored ephemeralOwner value that encodes the given time to live. */
  public static long ttlOwner(long ttlMs) {
    return EXTENDED << TOP_BYTE_SHIFT | ttlMs;
  }

  /**
   * Returns the time to live encoded in the stored ephemeralOwner value of a {@link #TTL} znode.
   */
  public static long ttlMs(long owner) {
    return owner & MAX_TTL_MS;
  }
}
