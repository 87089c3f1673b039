package io.castellan.server.zk.store;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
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

  private final ByteBuf pending = Unpooled.buffer(2 * FLUSH_BYTES);

  private final JuteWriter jute = new JuteWriter(pending);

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
    return writeTo(layout.snapshot(source.zxid(), config.compression()), source, config, urgent);
  }

  static Path writeTo(
      Path target, ZkDatabaseSnapshot source, ZkSnapshotConfig config, BooleanSupplier urgent) {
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
    SnapshotEncoder encoder = new SnapshotEncoder(source);
    encoder.writeHead(jute, this::flushIfLarge);
    source.forEachNode((path, data, acl, stat) -> {
      encoder.writeNode(jute, path, data, acl, stat);
      flushIfLarge();
    });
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
    adler.update(pending.nioBuffer());
    pending.readBytes(out, pending.readableBytes()).clear();
  }
}
