package io.castellan.server.zk.tree;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;

/**
 * Computes the data tree digest with which servers detect that their trees have diverged
 * (ZOOKEEPER-3114). The digest is the sum, modulo 2^64, of one CRC-32 per znode.
 */
final class DataTreeDigest {
  private static final int STAT_BYTES = 60;
  private static final String EXCLUDED_PREFIX = "/zookeeper/";

  private DataTreeDigest() {}

  /**
   * Returns the digest of one znode as an unsigned int. It is 0 if digests are disabled, and for
   * znodes under {@code /zookeeper}, where each server keeps its own configuration and quota usage.
   *
   * @param path the znode's path; the root's path is hashed as the empty string
   */
  static int of(String path, Znode.Builder node, DataTreeOptions options) {
    if (!options.digestEnabled() || path.startsWith(EXCLUDED_PREFIX)) {
      return 0;
    }
    CRC32 crc = new CRC32();
    if (path.length() > 1) {
      crc.update(path.getBytes(StandardCharsets.UTF_8));
    }
    if (node.data != null) {
      crc.update(node.data);
    }
    // The digest hashes the stat fields in a different order than snapshots store them: here pzxid
    // comes right after mzxid.
    byte[] stat =
        ByteBuffer.allocate(STAT_BYTES)
            .putLong(node.czxid)
            .putLong(node.mzxid)
            .putLong(node.pzxid)
            .putLong(node.ctimeMs)
            .putLong(node.mtimeMs)
            .putInt(node.version)
            .putInt(node.cversion)
            .putInt(node.aversion)
            .putLong(node.ephemeralOwner)
            .array();
    crc.update(stat);
    return (int) crc.getValue();
  }
}
