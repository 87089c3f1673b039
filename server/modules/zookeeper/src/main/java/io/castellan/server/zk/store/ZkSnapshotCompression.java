package io.castellan.server.zk.store;

import io.castellan.server.storage.NativeLibraries;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyOutputStream;

/** The compression of a snapshot, as indicated by its file name suffix (ZOOKEEPER-3179). */
public enum ZkSnapshotCompression {
  /** Uncompressed, the only form that releases before 3.6 can read. */
  NONE(""),
  /** Gzip (RFC 1952). */
  GZ(".gz"),
  /** The stream format of snappy-java, not raw snappy. */
  SNAPPY(".snappy");

  private static final int BUFFER_BYTES = 1 << 16;

  private final String suffix;

  ZkSnapshotCompression(String suffix) {
    this.suffix = suffix;
  }

  /** Returns the file name suffix, including the dot. */
  public String suffix() {
    return suffix;
  }

  /**
   * Parses a {@code zookeeper.snapshot.compression.method} value, where empty means none. Returns
   * null for an unknown method.
   */
  public static @Nullable ZkSnapshotCompression fromConfig(String value) {
    String normalized = value.trim().toLowerCase(Locale.ROOT);
    for (ZkSnapshotCompression method : values()) {
      if (method.suffix.isEmpty()
          ? normalized.isEmpty()
          : method.suffix.substring(1).equals(normalized)) {
        return method;
      }
    }
    return null;
  }

  InputStream decompress(InputStream in) throws IOException {
    return switch (this) {
      case NONE -> in;
      case GZ -> new GZIPInputStream(in, BUFFER_BYTES);
      case SNAPPY -> {
        NativeLibraries.requireSnappy();
        yield new ValidatingSnappyInputStream(in);
      }
    };
  }

  OutputStream compress(OutputStream out) throws IOException {
    return switch (this) {
      case NONE -> out;
      case GZ -> new GZIPOutputStream(out, BUFFER_BYTES);
      case SNAPPY -> {
        NativeLibraries.requireSnappy();
        yield new SnappyOutputStream(out);
      }
    };
  }
}
