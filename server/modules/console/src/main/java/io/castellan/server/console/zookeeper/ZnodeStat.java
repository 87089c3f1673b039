package io.castellan.server.console.zookeeper;

import io.castellan.zk.protocol.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * The stat of a znode. Zxids and session ids are in hexadecimal, as in ZooKeeper's logs.
 *
 * @param ephemeralOwner the owning session; null unless the znode is ephemeral
 */
public record ZnodeStat(
    String czxid,
    String mzxid,
    String pzxid,
    long ctimeMs,
    long mtimeMs,
    int version,
    int cversion,
    int aversion,
    @Nullable String ephemeralOwner,
    int dataLength,
    int numChildren) {

  static ZnodeStat of(Stat stat) {
    return new ZnodeStat(
        hex(stat.czxid()),
        hex(stat.mzxid()),
        hex(stat.pzxid()),
        stat.ctimeMs(),
        stat.mtimeMs(),
        stat.version(),
        stat.cversion(),
        stat.aversion(),
        stat.ephemeralOwner() == 0 ? null : hex(stat.ephemeralOwner()),
        stat.dataLength(),
        stat.numChildren());
  }

  private static String hex(long value) {
    return "0x" + Long.toHexString(value);
  }
}
