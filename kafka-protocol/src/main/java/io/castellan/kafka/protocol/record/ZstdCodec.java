package io.castellan.kafka.protocol.record;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Zstandard compression and decompression, using zstd-jni.
 *
 * <p>A frame declares the window size that the decompressor needs, which can be terabytes. The
 * library's default streaming limit of 128 MiB applies. Apache Kafka's brokers and clients have the
 * same limit, so existing data does not need more.
 */
final class ZstdCodec {
  private static final int WRITE_BUFFER_BYTES = 16 * 1024;

  private ZstdCodec() {}

  static InputStream newInputStream(InputStream in) throws IOException {
    return new ZstdInputStreamNoFinalizer(in, RecyclingBufferPool.INSTANCE);
  }

  static OutputStream newOutputStream(OutputStream out, int level) throws IOException {
    return new BufferedOutputStream(
        new ZstdOutputStreamNoFinalizer(out, RecyclingBufferPool.INSTANCE, level),
        WRITE_BUFFER_BYTES);
  }
}
