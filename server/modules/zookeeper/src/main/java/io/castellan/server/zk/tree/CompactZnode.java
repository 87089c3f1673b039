package io.castellan.server.zk.tree;

/**
 * A compact representation of a persistent znode that has never had a child and whose data and ACL
 * were never changed. Most znodes in a large tree qualify. Their whole stat can be derived from one
 * zxid and one timestamp, whereas a {@link FullZnode} has eleven fields.
 */
final class CompactZnode extends Znode {
  private final long zxid;
  private final long timeMs;

  CompactZnode(Builder builder) {
    super(builder);
    this.zxid = builder.czxid;
    this.timeMs = builder.ctimeMs;
  }

  static boolean canRepresent(Builder builder) {
    return builder.czxid == builder.mzxid
        && builder.czxid == builder.pzxid
        && builder.ctimeMs == builder.mtimeMs
        && builder.ephemeralOwner == 0
        && builder.version == 0
        && builder.cversion == 0
        && builder.aversion == 0
        && builder.children.count() == 0;
  }

  @Override
  public long czxid() {
    return zxid;
  }

  @Override
  public long mzxid() {
    return zxid;
  }

  @Override
  public long pzxid() {
    return zxid;
  }

  @Override
  public long ctimeMs() {
    return timeMs;
  }

  @Override
  public long mtimeMs() {
    return timeMs;
  }

  @Override
  public long ephemeralOwner() {
    return 0;
  }

  @Override
  public ZnodeType kind() {
    return ZnodeType.PERSISTENT;
  }

  @Override
  public int version() {
    return 0;
  }

  @Override
  public int cversion() {
    return 0;
  }

  @Override
  public int aversion() {
    return 0;
  }

  @Override
  public ZnodeChildren children() {
    return ZnodeChildren.NONE;
  }

  /**
   * Computes this znode's digest on each call instead of caching it, because it is needed only when
   * the znode is added to the tree or removed.
   */
  @Override
  int digest(String path, DataTreeOptions options) {
    return DataTreeDigest.of(path, toBuilder(), options);
  }
}
