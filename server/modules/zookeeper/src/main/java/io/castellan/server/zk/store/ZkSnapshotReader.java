package io.castellan.server.zk.store;

import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one snapshot file. The number of remaining bytes determines which optional trailers are
 * present, so files from every release and configuration can be read.
 */
public final class ZkSnapshotReader {
  private static final Logger log = LoggerFactory.getLogger(ZkSnapshotReader.class);
  private static final int FIRST_LIST_CAPACITY = 16;
  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int CLOCK_CHECK_INTERVAL = 1024;

  private final ZkSnapshotJuteDecoder in;
  private final RecoveryVisitor visitor;
  private final Path file;
  private final long snapshotZxid;
  private final LongSupplier nanoTime;
  private final Map<Long, List<Acl>> acls = new HashMap<>();
  private long nodeCount;
  private long nextProgressNanos;

  private ZkSnapshotReader(
      ZkSnapshotJuteDecoder in,
      RecoveryVisitor visitor,
      ZkDataDirLayout.ZxidFile file,
      LongSupplier nanoTime) {
    this.in = in;
    this.visitor = visitor;
    this.file = file.path();
    this.snapshotZxid = file.zxid();
    this.nanoTime = nanoTime;
    this.nextProgressNanos = nanoTime.getAsLong() + PROGRESS_NANOS;
    acls.put(ZkSnapshotFormat.OPEN_ACL_ID, Acl.OPEN);
  }

  /**
   * Reads a snapshot into a visitor.
   *
   * @param maxLengthBytes the largest path or data to accept; see {@link
   *     io.castellan.zk.protocol.jute.JuteLimits#maxLengthBytes}
   * @param nanoTime a monotonic clock for progress logging
   * @throws JuteException if the file is corrupt, in which case the visitor may have received part
   *     of it
   * @throws StorageException if the file cannot be read
   */
  public static void read(
      ZkDataDirLayout.ZxidFile file,
      RecoveryVisitor visitor,
      int maxLengthBytes,
      LongSupplier nanoTime) {
    Path path = file.path();
    ZkSnapshotCompression compression = compressionOf(path);
    String problem = IncompleteSnapshotDetector.problem(path);
    if (problem != null) {
      throw new JuteException(problem);
    }
    try (InputStream raw = Files.newInputStream(path);
        InputStream in = compression.decompress(raw)) {
      visitor.beginLoad(file.zxid());
      new ZkSnapshotReader(new ZkSnapshotJuteDecoder(in, maxLengthBytes), visitor, file, nanoTime)
          .readAll();
      visitor.endLoad();
    } catch (ZipException e) {
      throw new JuteException("corrupt compressed stream: " + e.getMessage());
    } catch (IOException e) {
      if (compression != ZkSnapshotCompression.NONE
          && !(e instanceof FileSystemException || e instanceof ClosedChannelException)) {
        throw new JuteException("corrupt compressed stream: " + e);
      }
      throw StorageException.failed("read", path, e);
    }
  }

  /** Returns whether the file has a snapshot's magic number and a later format version. */
  static boolean hasNewerFormat(Path path) {
    try (InputStream raw = Files.newInputStream(path);
        DataInputStream in = new DataInputStream(compressionOf(path).decompress(raw))) {
      return in.readInt() == ZkSnapshotFormat.MAGIC && in.readInt() > ZkSnapshotFormat.VERSION;
    } catch (IOException | JuteException e) {
      return false;
    }
  }

  static ZkSnapshotCompression compressionOf(Path path) {
    String name = String.valueOf(path.getFileName());
    for (ZkSnapshotCompression compression : ZkSnapshotCompression.values()) {
      if (compression != ZkSnapshotCompression.NONE && name.endsWith(compression.suffix())) {
        return compression;
      }
    }
    return ZkSnapshotCompression.NONE;
  }

  private void readAll() throws IOException {
    expect("magic", in.readInt("magic"), ZkSnapshotFormat.MAGIC);
    expect("version", in.readInt("version"), ZkSnapshotFormat.VERSION);
    in.readLong("dbid");
    for (int remaining = in.readCount("session count"); remaining > 0; remaining--) {
      long id = in.readLong("session id");
      visitor.loadSession(id, in.readInt("session timeout"));
    }
    for (int remaining = in.readCount("acl count"); remaining > 0; remaining--) {
      long id = in.readLong("acl id");
      acls.put(id, visitor.loadAcl(readAcl()));
    }
    readNodes();
    checkSeal();
    readTail();
  }

  private void readNodes() throws IOException {
    boolean rootSeen = false;
    for (String path = in.readString("path");
        !path.equals(ZkSnapshotFormat.END);
        path = in.readString("path")) {
      byte @Nullable [] data = in.readBuffer("data");
      long aclId = in.readLong("acl id");
      List<Acl> acl = acls.getOrDefault(aclId, ZnodeTree.UNKNOWN_ACL);
      if (path.isEmpty() == rootSeen || !(path.isEmpty() || path.startsWith("/"))) {
        throw new JuteException(
            "path: \"" + path + "\" (expected: the root node first, then only absolute paths)");
      }
      rootSeen = true;
      visitor.loadNode(path.isEmpty() ? "/" : path, data, acl, readStat());
      nodeCount++;
      logProgress();
    }
    if (!rootSeen) {
      throw new JuteException("the snapshot has no nodes, not even the root");
    }
  }

  private void logProgress() {
    if (nodeCount % CLOCK_CHECK_INTERVAL == 0 && nanoTime.getAsLong() - nextProgressNanos >= 0) {
      nextProgressNanos = nanoTime.getAsLong() + PROGRESS_NANOS;
      log.info(
          "Still loading a ZooKeeper snapshot nodesLoaded={} bytesRead={} file={}",
          nodeCount,
          in.position(),
          file);
    }
  }

  /**
   * Reads the digest trailer (since 3.6) and the last-zxid trailer (since 3.9). Any further data
   * from a newer release is ignored.
   */
  private void readTail() throws IOException {
    int bothBytes = ZkSnapshotFormat.DIGEST_TAIL_BYTES + ZkSnapshotFormat.ZXID_TAIL_BYTES;
    int remaining = in.remainingUpTo(bothBytes);
    boolean hasDigest = remaining == ZkSnapshotFormat.DIGEST_TAIL_BYTES || remaining == bothBytes;
    boolean hasLastZxid = remaining == ZkSnapshotFormat.ZXID_TAIL_BYTES || remaining == bothBytes;
    if (remaining != 0 && !hasDigest && !hasLastZxid) {
      throw JuteException.of("bytes after the nodes", remaining, "0, 21, 33 or 54");
    }
    if (hasDigest) {
      readDigest();
    }
    if (hasLastZxid) {
      long lastZxid = in.readLong("last zxid");
      checkSeal();
      visitor.loadLastZxid(lastZxid);
    }
  }

  /**
   * Reads the digest at the end of the snapshot. The digest is ignored if its zxid is 0, which
   * Apache ZooKeeper writes when it has no digest, or if its zxid is older than the snapshot's.
   */
  private void readDigest() throws IOException {
    long zxid = in.readLong("digest zxid");
    int version = in.readInt("digest version");
    TxnDigest digest = new TxnDigest(version, in.readLong("digest"));
    checkSeal();
    if (zxid != 0 && zxid >= snapshotZxid) {
      visitor.loadDigest(zxid, digest);
    }
  }

  private List<Acl> readAcl() throws IOException {
    int count = in.readInt("acl entry count");
    List<Acl> acl = new ArrayList<>(Math.min(Math.max(count, 0), FIRST_LIST_CAPACITY));
    for (int i = 0; i < count; i++) {
      int perms = in.readInt("perms");
      String scheme = in.readStringOrMarker("scheme");
      acl.add(new Acl(perms, new Id(scheme, in.readStringOrMarker("id"))));
    }
    return Collections.unmodifiableList(acl);
  }

  private StatPersisted readStat() throws IOException {
    return new StatPersisted(
        in.readLong("czxid"),
        in.readLong("mzxid"),
        in.readLong("ctime"),
        in.readLong("mtime"),
        in.readInt("version"),
        in.readInt("cversion"),
        in.readInt("aversion"),
        in.readLong("ephemeralOwner"),
        in.readLong("pzxid"));
  }

  private void checkSeal() throws IOException {
    long computed = in.checksum();
    long written = in.readLong("checksum");
    if (computed != written) {
      throw JuteException.of("checksum before position " + in.position(), written, "" + computed);
    }
    String mark = in.readString("end mark");
    if (!mark.equals(ZkSnapshotFormat.END)) {
      throw new JuteException("end mark: \"" + mark + "\" (expected: \"/\")");
    }
  }

  private static void expect(String field, int value, int expected) {
    if (value != expected) {
      throw JuteException.of(field, value, "" + expected);
    }
  }
}
