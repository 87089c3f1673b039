package io.castellan.server.zk.store;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.txn.TxnDigest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.zip.Adler32;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes one snapshot file. Owned by the thread that calls {@link #write}. The data being written
 * is immutable, so a slow write does not hold up the server.
 */
public final class ZkSnapshotFileWriter {
  private static final int FLUSH_BYTES = 1 << 16;

  private final OutputStream out;
  private final Adler32 adler = new Adler32();

  /**
   * The buffer for snapshot data that is not yet written. It is a direct buffer, like the
   * transaction log's buffer. The serialization code that both use then sees only one buffer class,
   * which helps the JIT compiler.
   */
  private final ByteBuf pending = Unpooled.directBuffer(2 * FLUSH_BYTES);

  private final byte[] chunk = new byte[FLUSH_BYTES];
  private final JuteWriter jute = new JuteWriter(pending);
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

  private ZkSnapshotFileWriter(OutputStream out) {
    this.out = out;
  }

  /**
   * Writes a snapshot at full speed, without rate limiting.
   *
   * @see #write(ZkDataDirLayout, ZkDatabaseSnapshot, ZkSnapshotConfig, BooleanSupplier)
   */
  public static Path write(
      ZkDataDirLayout layout, ZkDatabaseSnapshot source, ZkSnapshotConfig config) {
    return write(layout, source, config, () -> true);
  }

  /**
   * Writes a snapshot to a temporary file, fsyncs it and renames it, replacing any snapshot with
   * the same name.
   *
   * @param urgent whether a caller is currently waiting; if not, the write rate is reduced
   * @return the snapshot's path
   * @throws StorageException if the disk fails; no file with a snapshot name is left behind
   */
  static Path write(
      ZkDataDirLayout layout,
      ZkDatabaseSnapshot source,
      ZkSnapshotConfig config,
      BooleanSupplier urgent) {
    Path target = layout.snapshot(source.zxid(), config.compression());
    Path unfinished = ZkDataDirLayout.unfinished(target);
    try (FileChannel file =
        FileChannel.open(
            unfinished,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      ThrottledFileOutput throttled = new ThrottledFileOutput(file, urgent);
      OutputStream out = config.compression().compress(throttled);
      ZkSnapshotFileWriter writer = new ZkSnapshotFileWriter(out);
      try {
        writer.writeAll(source, config);
      } finally {
        writer.pending.release();
      }
      if (out instanceof GZIPOutputStream gzip) {
        gzip.finish();
      }
      out.flush();
      throttled.fsync();
      out.close();
    } catch (IOException e) {
      throw failed(unfinished, e);
    } catch (UncheckedIOException e) {
      throw failed(unfinished, Objects.requireNonNull(e.getCause()));
    }
    try {
      DurableFileOps.rename(unfinished, target);
    } catch (StorageException failed) {
      // The failed rename may or may not have taken effect, so delete the file under whichever name
      // it has. A snapshot that is reported as failed must not be loaded at the next startup.
      throw deleteAfterFailure(Files.exists(unfinished) ? unfinished : target, failed);
    }
    return target;
  }

  private static StorageException failed(Path unfinished, IOException cause) {
    return deleteAfterFailure(unfinished, StorageException.failed("write", unfinished, cause));
  }

  private static StorageException deleteAfterFailure(Path file, StorageException failed) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      failed.addSuppressed(e);
    }
    return failed;
  }

  private void writeAll(ZkDatabaseSnapshot source, ZkSnapshotConfig config) throws IOException {
    jute.writeInt(ZkSnapshotFormat.MAGIC);
    jute.writeInt(ZkSnapshotFormat.VERSION);
    jute.writeLong(ZkSnapshotFormat.DBID);
    writeSessions(source.sessions());
    writeAcls(source);
    source.forEachNode(this::writeNode);
    jute.writeString(ZkSnapshotFormat.END);
    seal();
    @Nullable TxnDigest digest = config.digest() ? source.digest() : null;
    if (digest != null) {
      jute.writeLong(source.zxid());
      digest.write(jute);
      seal();
    }
    if (config.lastZxid() && (digest != null || config.lastZxidWithoutDigest())) {
      jute.writeLong(source.zxid());
      seal();
    }
    flush();
  }

  private void writeSessions(Map<Long, Integer> sessions) {
    jute.writeInt(sessions.size());
    sessions.forEach(
        (id, timeoutMs) -> {
          jute.writeLong(id);
          jute.writeInt(timeoutMs);
          flushIfLarge();
        });
  }

  /**
   * Writes the ACL table. This needs an extra pass over the nodes, because the table precedes them
   * and the tree does not assign ACL IDs.
   */
  private void writeAcls(ZkDatabaseSnapshot source) {
    source.forEachAcl(
        acl -> {
          if (!isOpen(acl)) {
            aclIds.putIfAbsent(new AclKey(acl), aclIds.size() + 1L);
          }
        });
    jute.writeInt(aclIds.size());
    aclIds.forEach(
        (key, id) -> {
          jute.writeLong(id);
          Acl.writeList(key.acl(), jute);
          flushIfLarge();
        });
  }

  private void writeNode(String path, byte @Nullable [] data, List<Acl> acl, StatPersisted stat) {
    jute.writeString(path.equals(ZkSnapshotFormat.END) ? "" : path);
    jute.writeBuffer(data);
    jute.writeLong(isOpen(acl) ? ZkSnapshotFormat.OPEN_ACL_ID : aclId(path, acl));
    stat.write(jute);
    flushIfLarge();
  }

  private long aclId(String path, List<Acl> acl) {
    Long id = aclIds.get(new AclKey(acl));
    if (id == null) {
      throw new IllegalStateException(
          "The ACL of " + path + " changed while the snapshot was being written");
    }
    return id;
  }

  private static boolean isOpen(List<Acl> acl) {
    return acl == Acl.OPEN || acl.equals(Acl.OPEN);
  }

  /**
   * Writes the checksum of everything written so far, including earlier checksums, followed by the
   * end marker. Apache ZooKeeper calls this a seal.
   */
  private void seal() throws IOException {
    flush();
    jute.writeLong(adler.getValue());
    jute.writeString(ZkSnapshotFormat.END);
  }

  private void flushIfLarge() {
    if (pending.readableBytes() >= FLUSH_BYTES) {
      try {
        flush();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void flush() throws IOException {
    while (pending.isReadable()) {
      int bytes = Math.min(pending.readableBytes(), chunk.length);
      pending.readBytes(chunk, 0, bytes);
      adler.update(chunk, 0, bytes);
      out.write(chunk, 0, bytes);
    }
    pending.clear();
  }
}
