package io.castellan.zk.protocol;

import org.jspecify.annotations.Nullable;

/** The type of znode to create. The code is the {@code flags} field of a create request. */
public enum CreateMode {
  /** A znode that exists until it is explicitly deleted. */
  PERSISTENT(0, false, false, false, false),
  /** A znode that is deleted when its session closes. */
  EPHEMERAL(1, true, false, false, false),
  /** A persistent znode with a sequence number appended to its name. */
  PERSISTENT_SEQUENTIAL(2, false, true, false, false),
  /** An ephemeral znode with a sequence number appended to its name. */
  EPHEMERAL_SEQUENTIAL(3, true, true, false, false),
  /** A znode that the server deletes after its last child is deleted. */
  CONTAINER(4, false, false, true, false),
  /**
   * A persistent znode that the server deletes if it has no children and is not modified within its
   * TTL.
   */
  PERSISTENT_WITH_TTL(5, false, false, false, true),
  /** A {@link #PERSISTENT_WITH_TTL} znode with a sequence number appended to its name. */
  PERSISTENT_SEQUENTIAL_WITH_TTL(6, false, true, false, true);

  private static final CreateMode[] BY_FLAGS = values();

  private final int flags;
  private final boolean ephemeral;
  private final boolean sequential;
  private final boolean container;
  private final boolean ttl;

  CreateMode(int flags, boolean ephemeral, boolean sequential, boolean container, boolean ttl) {
    this.flags = flags;
    this.ephemeral = ephemeral;
    this.sequential = sequential;
    this.container = container;
    this.ttl = ttl;
  }

  /** Returns the value of the request's {@code flags} field. */
  public int flags() {
    return flags;
  }

  /** Returns whether the znode is deleted when its session closes. */
  public boolean isEphemeral() {
    return ephemeral;
  }

  /** Returns whether the server appends a sequence number to the znode's name. */
  public boolean isSequential() {
    return sequential;
  }

  /** Returns whether this mode creates a container znode. */
  public boolean isContainer() {
    return container;
  }

  /** Returns whether this mode creates a znode with a TTL. */
  public boolean isTtl() {
    return ttl;
  }

  /** Returns the mode for the given flags, or null if they are invalid. */
  public static @Nullable CreateMode fromFlags(int flags) {
    return flags >= 0 && flags < BY_FLAGS.length ? BY_FLAGS[flags] : null;
  }
}
