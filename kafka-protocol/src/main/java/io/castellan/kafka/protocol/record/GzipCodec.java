package io.castellan.kafka.protocol.record;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Gzip compression and decompression, using the JDK's streams. */
final class GzipCodec {
  /** The size of the gzip streams' internal buffer. */
  private static final int STREAM_BUFFER_BYTES = 8 * 1024;

  /**
   * The size of the output buffer, which collects small record writes so that the deflater is
   * called with larger chunks.
   */
  private static final int WRITE_BUFFER_BYTES = 16 * 1024;

  private GzipCodec() {}

  static InputStream newInputStream(InputStream in) throws IOException {
    return new GZIPInputStream(in, STREAM_BUFFER_BYTES);
  }

  static OutputStream newOutputStream(OutputStream out, int level) throws IOException {
    return new BufferedOutputStream(new GzipOutputStreamWithLevel(out, level), WRITE_BUFFER_BYTES);
  }

  private static final class GzipOutputStreamWithLevel extends GZIPOutputStream {
    GzipOutputStreamWithLevel(OutputStream out, int level) throws IOException {
      super(out, STREAM_BUFFER_BYTES);
      def.setLevel(level);
    }
  }
}
