package io.castellan.server.zk.quorum;

import io.castellan.server.zk.heap.BoundedTreeLoader;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the snapshot that follows a SNAP packet: sessions, ACLs, nodes and a signature. The
 * stream has no length prefix, so each record is decoded once it has fully arrived. An incomplete
 * snapshot is discarded with the decoder. Owned by the connection's event loop.
 */
final class SnapSyncStreamDecoder {
  private static final String SIGNATURE = "BenWasHere";
  private static final String END = "/";
  private static final long OPEN_ACL = -1;
  private static final int NULL_LENGTH = -1;
  private static final int SESSION_BYTES = Long.BYTES + Integer.BYTES;

  private final long zxid;
  private final int maxLengthBytes;
  private final ZnodeTree tree;
  private final BoundedTreeLoader loader;
  private final Map<Long, List<Acl>> acls = new HashMap<>();
  private Part part = Part.SESSION_COUNT;
  private int remaining;

  private enum Part {
    SESSION_COUNT,
    SESSIONS,
    ACL_COUNT,
    ACLS,
    NODES,
    SIGNATURE,
    DONE
  }

  SnapSyncStreamDecoder(long zxid, DataTreeOptions treeOptions, int maxLengthBytes) {
    this.zxid = zxid;
    this.maxLengthBytes = maxLengthBytes;
    this.tree = new ZnodeTree(treeOptions);
    this.loader = new BoundedTreeLoader(tree);
    loader.beginLoad(zxid);
    acls.put(OPEN_ACL, Acl.OPEN);
  }

  /**
   * Decodes all complete records in the buffer.
   *
   * @return the snapshot once it is complete, otherwise null
   * @throws JuteException if the data is not a valid snapshot
   */
  @Nullable ZkSnapshotContents decode(ByteBuf in) {
    JuteReader reader = new JuteReader(in, maxLengthBytes);
    while (part != Part.DONE && decodeNext(in, reader)) {
      // The loop condition does the work: each call to decodeNext decodes one record.
    }
    if (part != Part.DONE) {
      return null;
    }
    loader.endLoad();
    loader.check("the leader's snapshot");
    return new ZkSnapshotContents(zxid, Map.copyOf(tree.sessions()), tree.image());
  }

  private boolean decodeNext(ByteBuf in, JuteReader reader) {
    return switch (part) {
      case SESSION_COUNT -> decodeCount(in, reader, Part.SESSIONS);
      case SESSIONS -> decodeSession(in, reader);
      case ACL_COUNT -> decodeCount(in, reader, Part.ACLS);
      case ACLS -> decodeAcl(in, reader);
      case NODES -> decodeNode(in, reader);
      case SIGNATURE -> decodeSignature(in, reader);
      case DONE -> false;
    };
  }

  private boolean decodeCount(ByteBuf in, JuteReader reader, Part next) {
    if (in.readableBytes() < Integer.BYTES) {
      return false;
    }
    remaining = reader.readInt("count");
    if (remaining < 0) {
      throw JuteException.of("count", remaining, ">= 0");
    }
    part = next;
    return true;
  }

  private boolean decodeSession(ByteBuf in, JuteReader reader) {
    if (remaining == 0) {
      part = Part.ACL_COUNT;
      return true;
    }
    if (in.readableBytes() < SESSION_BYTES) {
      return false;
    }
    remaining--;
    long id = reader.readLong("session id");
    loader.loadSession(id, reader.readInt("session timeout"));
    return true;
  }

  private boolean decodeAcl(ByteBuf in, JuteReader reader) {
    if (remaining == 0) {
      part = Part.NODES;
      return true;
    }
    int position = in.readerIndex() + Long.BYTES;
    if (in.writerIndex() < position + Integer.BYTES) {
      return false;
    }
    int entries = in.getInt(position);
    position += Integer.BYTES;
    for (int i = 0; i < entries; i++) {
      // each ACL entry consists of perms, scheme and id
      position = endOfValue(in, position + Integer.BYTES);
      position = position < 0 ? position : endOfValue(in, position);
      if (position < 0) {
        return false;
      }
    }
    remaining--;
    long id = reader.readLong("acl id");
    acls.put(id, loader.loadAcl(Acl.readList(reader)));
    return true;
  }

  private boolean decodeNode(ByteBuf in, JuteReader reader) {
    int position = endOfValue(in, in.readerIndex());
    if (position < 0) {
      return false;
    }
    if (isEnd(in)) {
      reader.readString("end of nodes");
      part = Part.SIGNATURE;
      return true;
    }
    position = endOfValue(in, position);
    if (position < 0 || in.writerIndex() < position + Long.BYTES + StatPersisted.BYTES) {
      return false;
    }
    String path = reader.readString("path");
    byte @Nullable [] data = reader.readBuffer("data");
    long aclId = reader.readLong("acl id");
    List<Acl> acl = acls.getOrDefault(aclId, ZnodeTree.UNKNOWN_ACL);
    try {
      loader.loadNode(path, data, acl, StatPersisted.read(reader));
    } catch (IllegalArgumentException e) {
      throw new JuteException("node " + path + ": " + e.getMessage());
    }
    return true;
  }

  private boolean decodeSignature(ByteBuf in, JuteReader reader) {
    if (endOfValue(in, in.readerIndex()) < 0) {
      return false;
    }
    String signature = reader.readString("signature");
    if (!signature.equals(SIGNATURE)) {
      throw new JuteException("signature: " + signature + " (expected: " + SIGNATURE + ")");
    }
    part = Part.DONE;
    return true;
  }

  private static boolean isEnd(ByteBuf in) {
    int position = in.readerIndex();
    return in.getInt(position) == END.length()
        && in.getByte(position + Integer.BYTES) == END.charAt(0);
  }

  /**
   * Returns the buffer index just past the length-prefixed value that starts at {@code position},
   * or -1 if the value has not been fully received.
   */
  private int endOfValue(ByteBuf in, int position) {
    if (in.writerIndex() < position + Integer.BYTES) {
      return -1;
    }
    int length = in.getInt(position);
    if (length < NULL_LENGTH || length > maxLengthBytes) {
      throw JuteException.of("length", length, "<= " + maxLengthBytes);
    }
    int end = position + Integer.BYTES + Math.max(length, 0);
    return in.writerIndex() < end ? -1 : end;
  }
}
