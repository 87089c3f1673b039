package io.castellan.zk.protocol;

/**
 * The permissions that an ACL entry can grant. Each is one bit of the entry's {@code perms} field.
 */
public enum Permission {
  /** Allows reading a znode's data and listing its children. */
  READ(1),
  /** Allows setting a znode's data. */
  WRITE(2),
  /** Allows creating child znodes. */
  CREATE(4),
  /** Allows deleting child znodes. */
  DELETE(8),
  /** Allows setting a znode's ACL. */
  ADMIN(16);

  /** The bit mask of all permissions. */
  public static final int ALL = 31;

  private final int bit;

  Permission(int bit) {
    this.bit = bit;
  }

  /** Returns this permission's bit. */
  public int bit() {
    return bit;
  }

  /** Returns whether {@code perms} grants this permission. */
  public boolean isIn(int perms) {
    return (perms & bit) != 0;
  }
}
