package io.castellan.kafka.protocol.record;

import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Decompresses a single Zstandard frame (RFC 8878) with a reused native context.
 *
 * <p>Consumers decompress in streaming mode, and the broker must not accept a batch that they
 * cannot read. This class therefore avoids libzstd's single-pass mode, which does not enforce the
 * maximum block size.
 *
 * <p>It also does not handle a frame whose content may exceed the frame's window size. A reused
 * context keeps its largest window buffer, so it would accept back-references that a consumer's new
 * context rejects as too distant.
 *
 * <p>A consumer's stream does switch to single-pass mode for a small frame that declares its
 * content size. This class therefore makes the two checks that only that mode has: a compressed
 * block must not be empty, and the content size must match even if the last block is empty.
 */
final class ZstdDecompressor implements BufferDecompressor {
  private static final int MAGIC = 0xFD2FB528;
  private static final int DESCRIPTOR_INDEX = 4;
  private static final int SINGLE_SEGMENT_BIT = 0x20;
  private static final int CHECKSUM_BIT = 0x04;
  private static final int DICTIONARY_ID_BITS = 0x03;
  private static final int MIN_FRAME_BYTES = 9;
  private static final int BLOCK_HEADER_BYTES = 3;
  private static final int MAX_BLOCK_BYTES = 128 * 1024;
  private static final int RLE_BLOCK = 1;
  private static final int COMPRESSED_BLOCK = 2;

  /**
   * The largest zstd window size that this class decompresses. It bounds the buffer that the native
   * context keeps, and is enough for compression levels up to 19.
   */
  private static final int MAX_WINDOW_BYTES = 8 << 20;

  private final ZstdDecompressCtx context = new ZstdDecompressCtx();

  @Override
  public long maxDecompressedBytes(ByteBuffer in) {
    in.order(ByteOrder.LITTLE_ENDIAN);
    if (in.limit() < MIN_FRAME_BYTES || in.getInt(0) != MAGIC) {
      return UNSUPPORTED;
    }
    int descriptor = in.get(DESCRIPTOR_INDEX) & 0xff;
    if ((descriptor & DICTIONARY_ID_BITS) != 0 || headerBytes(descriptor) > in.limit()) {
      return UNSUPPORTED;
    }
    long contentBytes = contentSize(in, descriptor);
    long windowBytes = isSingleSegment(descriptor) ? contentBytes : windowSize(in);
    if (windowBytes > MAX_WINDOW_BYTES) {
      return UNSUPPORTED;
    }
    long blockBytes = sumBlockSizes(in, descriptor, (int) Math.min(windowBytes, MAX_BLOCK_BYTES));
    long maxBytes = Math.min(contentBytes, blockBytes);
    return blockBytes == UNSUPPORTED || maxBytes > windowBytes ? UNSUPPORTED : maxBytes;
  }

  private static boolean isSingleSegment(int descriptor) {
    return (descriptor & SINGLE_SEGMENT_BIT) != 0;
  }

  /** Returns the size of the header of a frame that has no dictionary id. */
  private static int headerBytes(int descriptor) {
    int windowFieldBytes = isSingleSegment(descriptor) ? 0 : 1;
    return DESCRIPTOR_INDEX + 1 + windowFieldBytes + contentSizeFieldBytes(descriptor);
  }

  private static int contentSizeFieldBytes(int descriptor) {
    int sizeFlag = descriptor >>> 6;
    return sizeFlag == 0 && !isSingleSegment(descriptor) ? 0 : 1 << sizeFlag;
  }

  /** Returns the declared content size, or {@code Long.MAX_VALUE} if there is none. */
  private static long contentSize(ByteBuffer in, int descriptor) {
    int fieldBytes = contentSizeFieldBytes(descriptor);
    int index = headerBytes(descriptor) - fieldBytes;
    long size =
        switch (fieldBytes) {
          case 1 -> Byte.toUnsignedLong(in.get(index));
          case 2 -> Short.toUnsignedLong(in.getShort(index)) + 256;
          case 4 -> Integer.toUnsignedLong(in.getInt(index));
          case 8 -> in.getLong(index);
          default -> -1;
        };
    return size < 0 ? Long.MAX_VALUE : size;
  }

  private static long windowSize(ByteBuffer in) {
    int field = in.get(DESCRIPTOR_INDEX + 1) & 0xff;
    long base = 1L << (10 + (field >>> 3));
    return base + base / 8 * (field & 7);
  }

  /**
   * Returns an upper bound on the decompressed size of the frame's blocks, or {@link #UNSUPPORTED}
   * if a compressed block is empty or the frame does not end exactly at the end of the input.
   */
  private static long sumBlockSizes(ByteBuffer in, int descriptor, int maxBlockBytes) {
    int end = in.limit() - ((descriptor & CHECKSUM_BIT) != 0 ? Integer.BYTES : 0);
    int index = headerBytes(descriptor);
    long sum = 0;
    while (end - index >= BLOCK_HEADER_BYTES) {
      int header = (in.getShort(index) & 0xffff) | (in.get(index + 2) & 0xff) << 16;
      boolean last = (header & 1) != 0;
      int type = (header >>> 1) & 3;
      int size = header >>> 3;
      if (type == COMPRESSED_BLOCK && size == 0) {
        return UNSUPPORTED;
      }
      sum += type == COMPRESSED_BLOCK ? maxBlockBytes : size;
      index += BLOCK_HEADER_BYTES + (type == RLE_BLOCK ? 1 : size);
      if (last) {
        return index == end ? sum : UNSUPPORTED;
      }
    }
    return UNSUPPORTED;
  }

  @Override
  public int decompress(ByteBuffer in, ByteBuffer out) throws IOException {
    int end = in.limit();
    int descriptor = in.get(DESCRIPTOR_INDEX) & 0xff;
    try {
      context.reset();
      // Pass only the frame header first. Given the whole frame at once, libzstd would use its
      // single-pass mode, which does not enforce the maximum block size.
      in.limit(headerBytes(descriptor));
      context.decompressDirectByteBufferStream(out, in);
      if (!context.decompressDirectByteBufferStream(out, in.limit(end)) || in.hasRemaining()) {
        throw new IOException("The zstd data is not exactly one complete frame");
      }
    } catch (ZstdException e) {
      throw new IOException(e);
    }
    if (contentSizeFieldBytes(descriptor) > 0 && out.position() != contentSize(in, descriptor)) {
      throw new IOException("The zstd frame's content size does not match its header");
    }
    return out.position();
  }

  @Override
  public void close() {
    context.close();
  }
}
