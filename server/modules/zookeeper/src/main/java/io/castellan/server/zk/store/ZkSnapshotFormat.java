package io.castellan.server.zk.store;

/** Constants of the snapshot file format. */
final class ZkSnapshotFormat {
  /** The ASCII bytes "ZKSN". */
  static final int MAGIC = 0x5A4B534E;

  static final int VERSION = 2;
  static final long DBID = -1;

  /**
   * The end marker of a snapshot, written after the last znode and after every checksum. Because
   * "/" is reserved for this marker, the root znode is written with an empty path.
   */
  static final String END = "/";

  /** The ID of OPEN_ACL_UNSAFE, which is not stored in the ACL table. */
  static final long OPEN_ACL_ID = -1;

  /** The size in bytes of the checksum and end marker that close each section of a snapshot. */
  static final int SEAL_BYTES = 13;

  static final int DIGEST_TAIL_BYTES = 20 + SEAL_BYTES;
  static final int ZXID_TAIL_BYTES = 8 + SEAL_BYTES;

  private ZkSnapshotFormat() {}
}
