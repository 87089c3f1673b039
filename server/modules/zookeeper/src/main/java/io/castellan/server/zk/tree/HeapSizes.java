package io.castellan.server.zk.tree;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.txn.CheckVersionTxn;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Estimates the heap that ZooKeeper's state takes, on a JVM with compressed pointers. */
public final class HeapSizes {
  /** A session, its copy in a snapshot, and its closeSession: all sessions may expire at once. */
  public static final int SESSION = 1024;

  private static final int COMPACT_ZNODE = 40;
  private static final int FULL_ZNODE = 96;
  private static final int SLOT = 16;

  /** An entry in the index of ephemerals or containers, and in the transaction that deletes it. */
  private static final int INDEX_ENTRY = 128;

  /** An ACL's list, and its entries in the interner, the usage counts and a snapshot's table. */
  private static final int ACL_LIST = 280;

  private static final int ACL_ENTRY = 52;
  private static final int WATCH = 112;
  private static final int TXN = 192;
  private static final int MIN_HUMONGOUS_BYTES = 512 << 10;

  private HeapSizes() {}

  /** Returns the size of a znode with its table of children, without its ACL. */
  static long of(Znode node) {
    return (node instanceof CompactZnode ? COMPACT_ZNODE : FULL_ZNODE)
        + array(node.nameBytes().length)
        + data(node.data())
        + node.children().heapBytes();
  }

  /** Returns what a znode takes outside the tree. */
  static long indexEntry(String path, Znode node) {
    return node.kind() == ZnodeType.PERSISTENT ? 0 : INDEX_ENTRY + string(path);
  }

  /** Returns the approximate size of a znode that has not been built. */
  public static long znode(String path, byte @Nullable [] data, boolean persistent) {
    return SLOT
        + array(path.length() - path.lastIndexOf('/') - 1L)
        + data(data)
        + (persistent ? COMPACT_ZNODE : FULL_ZNODE + INDEX_ENTRY + string(path));
  }

  /** Returns the size of an ACL, which all znodes that have it share. */
  public static long acl(List<Acl> acl) {
    if (acl.isEmpty() || acl.equals(Acl.OPEN) || acl.equals(Acl.READ_ONLY)) {
      return 0;
    }
    long bytes = ACL_LIST;
    for (Acl entry : acl) {
      bytes += ACL_ENTRY + string(entry.id().scheme()) + string(entry.id().id());
    }
    return bytes;
  }

  /** Returns the size of a decoded transaction. */
  public static long txn(Txn txn) {
    long bytes = TXN;
    if (txn instanceof MultiTxn multi) {
      for (MultiTxn.Part part : multi.parts()) {
        bytes += txn(part.txn());
      }
    } else if (txn instanceof CreateTxn create) {
      bytes += string(create.path()) + data(create.data()) + acl(create.acl());
    } else if (txn instanceof CreateContainerTxn create) {
      bytes += string(create.path()) + data(create.data()) + acl(create.acl());
    } else if (txn instanceof CreateTtlTxn create) {
      bytes += string(create.path()) + data(create.data()) + acl(create.acl());
    } else if (txn instanceof SetDataTxn set) {
      bytes += string(set.path()) + data(set.data());
    } else if (txn instanceof SetAclTxn set) {
      bytes += string(set.path()) + acl(set.acl());
    } else if (txn instanceof DeleteTxn delete) {
      bytes += string(delete.path());
    } else if (txn instanceof CheckVersionTxn check) {
      bytes += string(check.path());
    } else if (txn instanceof CloseSessionTxn close && close.pathsToDelete() != null) {
      for (String path : close.pathsToDelete()) {
        bytes += string(path);
      }
    }
    return bytes;
  }

  public static long identities(List<Id> ids) {
    long bytes = 0;
    for (Id id : ids) {
      bytes += ACL_ENTRY + string(id.id());
    }
    return bytes;
  }

  public static long watch(String path) {
    return WATCH + string(path);
  }

  public static long data(byte @Nullable [] data) {
    return data == null ? 0 : array(data.length);
  }

  private static long string(String text) {
    return 24 + array(2L * text.length());
  }

  private static long array(long length) {
    long bytes = (16 + length + 7) & -8;
    if (bytes < MIN_HUMONGOUS_BYTES || bytes <= G1.REGION_BYTES / 2 || G1.REGION_BYTES == 0) {
      return bytes;
    }
    // G1 gives whole regions to an array of more than half a region.
    return (bytes + G1.REGION_BYTES - 1) / G1.REGION_BYTES * G1.REGION_BYTES;
  }

  /** Loaded with the first large array, because the MXBean is slow to start. */
  private static final class G1 {
    /** 0 with any other collector. */
    static final long REGION_BYTES = regionBytes();

    private static long regionBytes() {
      try {
        HotSpotDiagnosticMXBean jvm =
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        return jvm == null ? 0 : Long.parseLong(jvm.getVMOption("G1HeapRegionSize").getValue());
      } catch (IllegalArgumentException notHotSpot) {
        return 0;
      }
    }
  }
}
