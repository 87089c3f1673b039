package io.castellan.server.kafka.tier.layout;

import com.fasterxml.jackson.core.JsonGenerator;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.castellan.server.storage.NativeLibraries;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Says where each chunk of a log is in the {@code .log} object. Immutable. */
final class ChunkIndex {
  /** The limit of Aiven's reader on the encoded chunk sizes. */
  private static final int MAX_ENCODED_BYTES = 10 << 20;

  /** The most chunks whose sizes are sure to fit in that limit. */
  static final int MAX_VARIABLE_CHUNKS = MAX_ENCODED_BYTES / Integer.BYTES - 3;

  /** The size of each chunk but the last before it is compressed or encrypted. */
  final int chunkBytes;

  final int logBytes;

  /** The stored size of each chunk but the last, unless the sizes vary. */
  private final int storedChunkBytes;

  private final long storedBytes;

  /** The position of each stored chunk, if the sizes vary. */
  private final long @Nullable [] positions;

  private ChunkIndex(
      int chunkBytes,
      int logBytes,
      int storedChunkBytes,
      long storedBytes,
      long @Nullable [] positions) {
    this.chunkBytes = chunkBytes;
    this.logBytes = logBytes;
    this.storedChunkBytes = storedChunkBytes;
    this.storedBytes = storedBytes;
    this.positions = positions;
  }

  /** Returns the index of chunks that each grow by the same number of bytes when stored. */
  static ChunkIndex fixed(int chunkBytes, int logBytes, int overhead) {
    long storedBytes = logBytes + (long) overhead * count(chunkBytes, logBytes);
    return new ChunkIndex(chunkBytes, logBytes, chunkBytes + overhead, storedBytes, null);
  }

  static ChunkIndex variable(int chunkBytes, int logBytes, int[] storedSizes) {
    long[] positions = new long[storedSizes.length];
    long position = 0;
    for (int i = 0; i < storedSizes.length; i++) {
      if (storedSizes[i] <= 0) {
        throw new IllegalArgumentException("chunk " + i + " has size " + storedSizes[i]);
      }
      positions[i] = position;
      position += storedSizes[i];
    }
    return new ChunkIndex(chunkBytes, logBytes, 0, position, positions);
  }

  static int count(int chunkBytes, int logBytes) {
    return (int) ((logBytes + (long) chunkBytes - 1) / chunkBytes);
  }

  int count() {
    return count(chunkBytes, logBytes);
  }

  boolean isVariable() {
    return positions != null;
  }

  /** Returns the position of a stored chunk, or the object's size for a chunk after the last. */
  long position(int chunk) {
    if (chunk >= count()) {
      return storedBytes;
    }
    return positions == null ? (long) chunk * storedChunkBytes : positions[chunk];
  }

  int storedSize(int chunk) {
    return (int) (position(chunk + 1) - position(chunk));
  }

  int originalSize(int chunk) {
    return Math.min(chunkBytes, logBytes - chunk * chunkBytes);
  }

  void write(JsonGenerator json) throws IOException {
    json.writeStringField("type", isVariable() ? "variable" : "fixed");
    json.writeNumberField("originalChunkSize", chunkBytes);
    json.writeNumberField("originalFileSize", logBytes);
    if (isVariable()) {
      json.writeStringField("transformedChunks", encodeSizes());
    } else {
      json.writeNumberField("transformedChunkSize", storedChunkBytes);
      json.writeNumberField("finalTransformedChunkSize", storedSize(Math.max(0, count() - 1)));
    }
  }

  /**
   * Encodes the stored sizes as Base64 of a zstd frame with this content. A single chunk has only
   * the count and the last size.
   *
   * <pre>
   * count int32, base int32, width int8, (size - base) in width bytes for all but the last,
   * last size int32
   * </pre>
   */
  private String encodeSizes() {
    int last = count() - 1;
    ByteBuf out = Unpooled.buffer().writeInt(count());
    if (last > 0) {
      int base = Integer.MAX_VALUE;
      int largest = 0;
      for (int i = 0; i < last; i++) {
        base = Math.min(base, storedSize(i));
        largest = Math.max(largest, storedSize(i));
      }
      int width = Integer.BYTES - Integer.numberOfLeadingZeros((largest - base) | 1) / Byte.SIZE;
      out.writeInt(base).writeByte(width);
      for (int i = 0; i < last; i++) {
        for (int shift = (width - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
          out.writeByte((storedSize(i) - base) >> shift);
        }
      }
    }
    out.writeInt(storedSize(last));
    return Base64.getEncoder().encodeToString(Zstd.compress(ByteBufUtil.getBytes(out)));
  }

  /**
   * Decodes what {@link #encodeSizes} describes.
   *
   * @throws IllegalArgumentException if it is not that many sizes
   */
  static int[] decodeSizes(String text, int count) {
    NativeLibraries.requireZstd();
    try {
      byte[] frame = Base64.getDecoder().decode(text);
      long length = frame.length == 0 ? -1 : Zstd.getFrameContentSize(frame);
      if (length < count || length > MAX_ENCODED_BYTES) {
        throw new IllegalArgumentException("transformedChunks has an impossible length");
      }
      ByteBuffer in = ByteBuffer.wrap(Zstd.decompress(frame, (int) length));
      if (in.getInt() != count) {
        throw new IllegalArgumentException("transformedChunks does not have " + count + " sizes");
      }
      int[] sizes = new int[count];
      int base = count > 1 ? in.getInt() : 0;
      int width = count > 1 ? in.get() : 0;
      for (int i = 0; i < count - 1; i++) {
        for (int b = 0; b < width; b++) {
          sizes[i] = (sizes[i] << Byte.SIZE) | Byte.toUnsignedInt(in.get());
        }
        sizes[i] += base;
      }
      if (count > 0) {
        sizes[count - 1] = in.getInt();
      }
      return sizes;
    } catch (ZstdException | BufferUnderflowException e) {
      throw new IllegalArgumentException("transformedChunks cannot be decoded", e);
    }
  }
}
