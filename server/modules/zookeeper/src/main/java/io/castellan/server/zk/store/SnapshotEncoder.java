package io.castellan.server.zk.store;

import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the sessions, ACL table and nodes of one snapshot, which are the same in a file and in a
 * SNAP sync. Not thread-safe.
 */
public final class SnapshotEncoder {
  private final ZkDatabaseSnapshot source;
  private final Map<AclKey, Long> aclIds = new LinkedHashMap<>();

  /**
   * A map key for an ACL list. It is comparable so that lookups stay logarithmic even if a client
   * chooses lists with equal hash codes.
   */
  private record AclKey(List<Acl> acl) implements Comparable<AclKey> {
    @Override
    public int compareTo(AclKey other) {
      int order = Integer.compare(acl.size(), other.acl.size());
      for (int i = 0; order == 0 && i < acl.size(); i++) {
        order = Acl.ORDER.compare(acl.get(i), other.acl.get(i));
      }
      return order;
    }
  }

  public SnapshotEncoder(ZkSnapshotContents image) {
    this(new DataTreeSnapshotAdapter(image));
  }

  SnapshotEncoder(ZkDatabaseSnapshot source) {
    this.source = source;
  }

  /**
   * Writes the sessions and the ACL table. The table needs an extra pass over the nodes, because it
   * precedes them and the tree does not assign ACL IDs.
   *
   * @param afterEntry runs after each session and each ACL, and may drain the buffer
   */
  public void writeHead(JuteWriter jute, Runnable afterEntry) {
    Map<Long, Integer> sessions = source.sessions();
    jute.writeInt(sessions.size());
    sessions.forEach((id, timeoutMs) -> {
      jute.writeLong(id);
      jute.writeInt(timeoutMs);
      afterEntry.run();
    });
    source.forEachAcl(acl -> {
      if (!isOpen(acl)) {
        aclIds.putIfAbsent(new AclKey(acl), aclIds.size() + 1L);
      }
    });
    jute.writeInt(aclIds.size());
    aclIds.forEach((key, id) -> {
      jute.writeLong(id);
      Acl.writeList(key.acl(), jute);
      afterEntry.run();
    });
  }

  /** Writes one node. {@link #writeHead} must have been called. */
  public void writeNode(
      JuteWriter jute, String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    jute.writeString(path.equals(ZkSnapshotFormat.END) ? "" : path);
    jute.writeBuffer(data);
    jute.writeLong(isOpen(acl) ? ZkSnapshotFormat.OPEN_ACL_ID : aclId(path, acl));
    stat.write(jute);
  }

  private long aclId(String path, List<Acl> acl) {
    Long id = aclIds.get(new AclKey(acl));
    if (id == null) {
      throw new IllegalStateException(
          "The ACL of " + path + " changed while the snapshot was being written");
    }
    return id;
  }

  @SuppressWarnings("ReferenceEquality") // Most znodes share that instance.
  private static boolean isOpen(List<Acl> acl) {
    return acl == Acl.OPEN || acl.equals(Acl.OPEN);
  }
}
