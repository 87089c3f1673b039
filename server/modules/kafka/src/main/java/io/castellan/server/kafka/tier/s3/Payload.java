package io.castellan.server.kafka.tier.s3;

import static io.castellan.server.kafka.tier.store.UploadThrottle.BLOCK_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.kafka.tier.store.UploadThrottle;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.function.Consumer;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A request's body: a range of a file or of an array. It is read once for its checksum, and again
 * for each attempt. The throttle's exception is thrown as an {@link UncheckedIOException}, so that
 * nothing retries it.
 *
 * <p>The quota is acquired with the checksum. S3 would time out a request that waited for it.
 */
final class Payload {
  static final Payload EMPTY = of("");

  private final @Nullable FileChannel file;
  private final byte[] bytes;
  private final long position;
  private final long length;
  private final UploadThrottle throttle;

  private Payload(
      @Nullable FileChannel file,
      byte[] bytes,
      long position,
      long length,
      UploadThrottle throttle) {
    this.file = file;
    this.bytes = bytes;
    this.position = position;
    this.length = length;
    this.throttle = throttle;
  }

  static Payload of(FileChannel file, long position, long length, UploadThrottle throttle) {
    return new Payload(file, new byte[0], position, length, throttle);
  }

  static Payload of(byte[] bytes, UploadThrottle throttle) {
    return new Payload(null, bytes, 0, bytes.length, throttle);
  }

  static Payload of(String text) {
    return of(text.getBytes(UTF_8), UploadThrottle.NONE);
  }

  long length() {
    return length;
  }

  /** Returns at most {@code count} bytes from an offset. */
  Payload slice(long offset, long count) {
    return new Payload(file, bytes, position + offset, Math.min(count, length - offset), throttle);
  }

  /** Acquires the bytes from the throttle, and returns their CRC-32 in Base64. */
  String crc32() throws IOException {
    CRC32 crc = new CRC32();
    scan(crc::update);
    return Base64.getEncoder()
        .encodeToString(ByteBuffer.allocate(4).putInt((int) crc.getValue()).array());
  }

  /** Acquires the bytes from the throttle, and returns their MD5 in Base64. */
  String md5() throws IOException {
    MessageDigest md5 = Signer.digest("MD5");
    scan(md5::update);
    return Base64.getEncoder().encodeToString(md5.digest());
  }

  private void scan(Consumer<ByteBuffer> checksum) throws IOException {
    ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer(blockAt(0));
    try {
      for (long offset = 0; offset < length; offset += BLOCK_BYTES) {
        acquire(blockAt(offset));
        checksum.accept(read(buffer.nioBuffer(0, blockAt(offset)), offset));
      }
    } finally {
      buffer.release();
    }
  }

  /** Sends the bytes, with {@code sendfile} if the socket has a channel and so no TLS. */
  void send(Socket socket, boolean plaintext, Runnable onProgress) throws IOException {
    if (file != null && plaintext && socket.getChannel() != null) {
      for (long offset = 0; offset < length; onProgress.run()) {
        checkCancelled();
        long sent;
        try {
          sent = file.transferTo(position + offset, blockAt(offset), socket.getChannel());
        } catch (IOException e) {
          throw file.isOpen() ? e : S3Exception.permanent("the local file was closed");
        }
        if (sent <= 0) {
          throw truncated();
        }
        offset += sent;
      }
      return;
    }
    byte[] block = new byte[blockAt(0)];
    for (long offset = 0; offset < length; offset += BLOCK_BYTES) {
      checkCancelled();
      read(ByteBuffer.wrap(block, 0, blockAt(offset)), offset);
      socket.getOutputStream().write(block, 0, blockAt(offset));
      onProgress.run();
    }
  }

  private int blockAt(long offset) {
    return (int) Math.min(BLOCK_BYTES, length - offset);
  }

  /** Fills a buffer whose position is 0, and flips it. */
  private ByteBuffer read(ByteBuffer into, long offset) throws IOException {
    if (file == null) {
      return into.put(bytes, (int) (position + offset), into.remaining()).flip();
    }
    while (into.hasRemaining()) {
      int count;
      try {
        count = file.read(into, position + offset + into.position());
      } catch (IOException e) {
        throw S3Exception.permanent("cannot read the local file (" + e + ")");
      }
      if (count < 0) {
        throw truncated();
      }
    }
    return into.flip();
  }

  private S3Exception truncated() {
    return S3Exception.permanent(
        "the local file is shorter than " + (position + length) + " bytes");
  }

  void checkCancelled() {
    acquire(0);
  }

  private void acquire(int count) {
    try {
      throttle.acquire(count);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
