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
public abstract sealed class Znode permits FreshZnode, FullZnode {
  private final byte[] name;
  private final byte @Nullable [] data;
  private final List<Acl> acl;

  Znode(Draft draft) {
    this.name = draft.name;
    this.data = draft.data;
    this.acl = draft.acl;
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
    return NodeName.text(name);
  }

  /** Returns the name as encoded by {@link NodeName}. The array must not be modified. */
  final byte[] nameBytes() {
    return name;
  }

  /** Returns the data, or null if there is none. The array must not be modified. */
  public final byte @Nullable [] data() {
    return data;
  }

  /** Returns the length of the data. */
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
   * Returns the stored ephemeralOwner: a session id, 0, or the marker of another {@link NodeKind}.
   */
  public abstract long ephemeralOwner();

  public abstract NodeKind kind();

  /** Returns the number of data changes. */
  public abstract int version();

  /** Returns the stored cversion, which is the number of children ever created. */
  public abstract int cversion();

  /** Returns the number of ACL changes. */
  public abstract int aversion();

  public abstract Children children();

  /**
   * Returns this znode's contribution to the tree digest, or 0 if it is excluded.
   *
   * @param path the znode's path
   */
  abstract int digest(String path, TreeRules rules);

  /** Returns whether a session owns the znode. */
  public final boolean isEphemeral() {
    return kind() == NodeKind.EPHEMERAL;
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
        shownCversion(),
        aversion(),
        shownOwner(),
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
    writer.writeInt(shownCversion());
    writer.writeInt(aversion());
    writer.writeLong(shownOwner());
    writer.writeInt(dataBytes());
    writer.writeInt(children().count());
    writer.writeLong(pzxid());
  }

  /**
   * Returns the cversion that clients see, which counts child creations plus deletions. Deletions
   * equal creations minus the current children.
   */
  private int shownCversion() {
    return 2 * cversion() - children().count();
  }

  private long shownOwner() {
    return isEphemeral() ? ephemeralOwner() : 0;
  }

  /**
   * Returns a builder for a new znode without children.
   *
   * @param name the name as encoded by {@link NodeName}
   */
  static Draft draft(byte[] name) {
    return new Draft(name);
  }

  /** Returns a builder initialized from this znode. */
  final Draft edit() {
    Draft draft = new Draft(name);
    draft.data = data;
    draft.acl = acl;
    draft.children = children();
    draft.czxid = czxid();
    draft.mzxid = mzxid();
    draft.pzxid = pzxid();
    draft.ctimeMs = ctimeMs();
    draft.mtimeMs = mtimeMs();
    draft.ephemeralOwner = ephemeralOwner();
    draft.version = version();
    draft.cversion = cversion();
    draft.aversion = aversion();
    return draft;
  }

  /** A mutable znode builder, confined to the thread that creates it. */
  static final class Draft {
    final byte[] name;
    byte @Nullable [] data;
    List<Acl> acl = List.of();
    Children children = Children.NONE;
    long czxid;
    long mzxid;
    long pzxid;
    long ctimeMs;
    long mtimeMs;
    long ephemeralOwner;
    int version;
    int cversion;
    int aversion;

    private Draft(byte[] name) {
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
    Znode done(String path, TreeRules rules) {
      return FreshZnode.fits(this)
          ? new FreshZnode(this)
          : new FullZnode(
              this, NodeKind.of(ephemeralOwner, rules), TreeDigest.of(path, this, rules));
    }
  }
}
