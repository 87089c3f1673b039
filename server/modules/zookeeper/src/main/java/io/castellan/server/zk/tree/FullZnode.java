package io.castellan.server.zk.tree;

/** A znode that stores all stat fields and its children. */
final class FullZnode extends Znode {
  private final ZnodeChildren children;
  private final ZnodeType kind;
  private final long czxid;
  private final long mzxid;
  private final long pzxid;
  private final long ctimeMs;
  private final long mtimeMs;
  private final long ephemeralOwner;
  private final int version;
  private final int cversion;
  private final int aversion;
  private final int digest;

  FullZnode(Builder builder, ZnodeType kind, int digest) {
    super(builder);
    this.children = builder.children;
    this.kind = kind;
    this.czxid = builder.czxid;
    this.mzxid = builder.mzxid;
    this.pzxid = builder.pzxid;
    this.ctimeMs = builder.ctimeMs;
    this.mtimeMs = builder.mtimeMs;
    this.ephemeralOwner = builder.ephemeralOwner;
    this.version = builder.version;
    this.cversion = builder.cversion;
    this.aversion = builder.aversion;
    this.digest = digest;
  }

  private FullZnode(FullZnode from, ZnodeChildren children) {
    super(from);
    this.children = children;
    this.kind = from.kind;
    this.czxid = from.czxid;
    this.mzxid = from.mzxid;
    this.pzxid = from.pzxid;
    this.ctimeMs = from.ctimeMs;
    this.mtimeMs = from.mtimeMs;
    this.ephemeralOwner = from.ephemeralOwner;
    this.version = from.version;
    this.cversion = from.cversion;
    this.aversion = from.aversion;
    this.digest = from.digest;
  }

  /**
   * Returns a copy of this znode with the given children. The stat and the digest are unchanged.
   */
  FullZnode withChildren(ZnodeChildren children) {
    return new FullZnode(this, children);
  }

  @Override
  public long czxid() {
    return czxid;
  }

  @Override
  public long mzxid() {
    return mzxid;
  }

  @Override
  public long pzxid() {
    return pzxid;
  }

  @Override
  public long ctimeMs() {
    return ctimeMs;
  }

  @Override
  public long mtimeMs() {
    return mtimeMs;
  }

  @Override
  public long ephemeralOwner() {
    return ephemeralOwner;
  }

  @Override
  public ZnodeType kind() {
    return kind;
  }

  @Override
  public int version() {
    return version;
  }

  @Override
  public int cversion() {
    return cversion;
  }

  @Override
  public int aversion() {
    return aversion;
  }

  @Override
  public ZnodeChildren children() {
    return children;
  }

  /**
   * Returns this znode's cached digest. Caching avoids recomputing a parent's digest whenever a
   * child is created or deleted.
   */
  @Override
  int digest(String path, DataTreeOptions options) {
    return digest;
  }
}
