package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A znode together with its subtree. Immutable, so any thread may read it.
 *
 * <p>The data array is shared with readers and must never be modified.
 */
public abstract sealed class Znode permits CompactZnode, FullZnode {
  private final byte[] name;
  private final byte @Nullable [] data;
  private final List<Acl> acl;

  Znode(Builder builder) {
    this.name = builder.name;
    this.data = builder.data;
    this.acl = builder.acl;
  }

  Znode(Znode from) {
    this.name = from.name;
    this.data = from.data;
    this.acl = from.acl;
  }

  /**
   * Returns the last path segment, or the empty string for the root. Each call allocates a new
   * string.
   */
  public final String name() {
    return ZnodeNames.decode(name);
  }

  /** Returns the name as encoded by {@link ZnodeNames}. The array must not be modified. */
  final byte[] nameBytes() {
    return name;
  }

  /** Returns the data, or null if there is none. The array must not be modified. */
  public final byte @Nullable [] data() {
    return data;
  }

  /** Returns the size of this znode's data in bytes, or 0 if the data is null. */
  public final int dataBytes() {
    return data == null ? 0 : data.length;
  }

  /** Returns the ACL, which is empty if the znode was stored without one. */
  public final List<Acl> acl() {
    return acl;
  }

  /** Returns the zxid that created the znode. */
  public abstract long czxid();

  /** Returns the zxid of the last data change. */
  public abstract long mzxid();

  /** Returns the zxid of the last creation or deletion of a child. */
  public abstract long pzxid();

  /** Returns the creation time in epoch milliseconds. */
  public abstract long ctimeMs();

  /** Returns the time of the last data change in epoch milliseconds. */
  public abstract long mtimeMs();

  /**
   * Returns the stored ephemeralOwner: the owner's session id for an ephemeral znode, 0 for a
   * persistent znode, or a special value for a container or TTL znode (see {@link ZnodeType}).
   */
  public abstract long ephemeralOwner();

  public abstract ZnodeType kind();

  /** Returns the znode's data version, which counts the changes to its data. */
  public abstract int version();

  /** Returns the stored cversion, which is the number of children ever created. */
  public abstract int cversion();

  /** Returns the znode's ACL version, which counts the changes to its ACL. */
  public abstract int aversion();

  public abstract ZnodeChildren children();

  /**
   * Returns this znode's contribution to the tree digest, or 0 if it is excluded.
   *
   * @param path the znode's path
   */
  abstract int digest(String path, DataTreeOptions options);

  /** Returns whether a session owns the znode. */
  public final boolean isEphemeral() {
    return kind() == ZnodeType.EPHEMERAL;
  }

  /** Returns the stat as it is stored in snapshots. */
  public final StatPersisted statPersisted() {
    return new StatPersisted(
        czxid(),
        mzxid(),
        ctimeMs(),
        mtimeMs(),
        version(),
        cversion(),
        aversion(),
        ephemeralOwner(),
        pzxid());
  }

  /** Returns the stat as clients see it. */
  public final Stat stat() {
    return new Stat(
        czxid(),
        mzxid(),
        ctimeMs(),
        mtimeMs(),
        version(),
        clientVisibleCversion(),
        aversion(),
        clientVisibleOwner(),
        dataBytes(),
        children().count(),
        pzxid());
  }

  /** Encodes the same fields as {@link #stat} without allocating a Stat. */
  public final void writeStat(JuteWriter writer) {
    writer.writeLong(czxid());
    writer.writeLong(mzxid());
    writer.writeLong(ctimeMs());
    writer.writeLong(mtimeMs());
    writer.writeInt(version());
    writer.writeInt(clientVisibleCversion());
    writer.writeInt(aversion());
    writer.writeLong(clientVisibleOwner());
    writer.writeInt(dataBytes());
    writer.writeInt(children().count());
    writer.writeLong(pzxid());
  }

  /**
   * Returns the cversion that clients see: the number of child creations plus deletions. Only
   * creations are stored, so the deletions are computed as creations minus the current number of
   * children.
   */
  private int clientVisibleCversion() {
    return 2 * cversion() - children().count();
  }

  private long clientVisibleOwner() {
    return isEphemeral() ? ephemeralOwner() : 0;
  }

  /**
   * Returns a builder for a new znode without children.
   *
   * @param name the name as encoded by {@link ZnodeNames}
   */
  static Builder builder(byte[] name) {
    return new Builder(name);
  }

  /** Returns a builder initialized from this znode. */
  final Builder toBuilder() {
    Builder builder = new Builder(name);
    builder.data = data;
    builder.acl = acl;
    builder.children = children();
    builder.czxid = czxid();
    builder.mzxid = mzxid();
    builder.pzxid = pzxid();
    builder.ctimeMs = ctimeMs();
    builder.mtimeMs = mtimeMs();
    builder.ephemeralOwner = ephemeralOwner();
    builder.version = version();
    builder.cversion = cversion();
    builder.aversion = aversion();
    return builder;
  }

  /** A mutable znode builder, confined to the thread that creates it. */
  static final class Builder {
    final byte[] name;
    byte @Nullable [] data;
    List<Acl> acl = List.of();
    ZnodeChildren children = ZnodeChildren.NONE;
    long czxid;
    long mzxid;
    long pzxid;
    long ctimeMs;
    long mtimeMs;
    long ephemeralOwner;
    int version;
    int cversion;
    int aversion;

    private Builder(byte[] name) {
      this.name = name;
    }

    void stat(StatPersisted stat) {
      czxid = stat.czxid();
      mzxid = stat.mzxid();
      pzxid = stat.pzxid();
      ctimeMs = stat.ctimeMs();
      mtimeMs = stat.mtimeMs();
      ephemeralOwner = stat.ephemeralOwner();
      version = stat.version();
      cversion = stat.cversion();
      aversion = stat.aversion();
    }

    /**
     * Builds the immutable znode.
     *
     * @param path the znode's path, which is part of its digest
     */
    Znode build(String path, DataTreeOptions options) {
      return CompactZnode.canRepresent(this)
          ? new CompactZnode(this)
          : new FullZnode(
              this, ZnodeType.of(ephemeralOwner, options), DataTreeDigest.of(path, this, options));
    }
  }
}
