package io.castellan.server.command.records;

import static java.util.Objects.requireNonNull;

import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Splits a stream into lines of bytes. Another thread reads ahead, so that the caller can work
 * while no input arrives.
 */
final class InputLines implements AutoCloseable {
  private static final int CHUNK_BYTES = 256 << 10;
  private static final long SIGNAL_MS = 100;

  private final InputStream in;
  private final byte[] delimiter;
  private final boolean crLf;
  private final BoundedWorkerPool reader = new BoundedWorkerPool("input", 1, 1);
  private CompletableFuture<Integer> reading;
  private byte[] chunk = new byte[CHUNK_BYTES];
  private byte[] spare = new byte[CHUNK_BYTES];
  private ByteBuf unread = Unpooled.EMPTY_BUFFER;

  /** The start of a line that continues in the next chunk. */
  private ByteArrayOutputStream partial = new ByteArrayOutputStream();

  private boolean ended;

  /**
   * The delimiter is one byte, none if the whole stream is one line, or CR LF, of which the CR is
   * optional.
   */
  InputLines(InputStream in, byte[] delimiter) {
    this.in = in;
    this.delimiter = delimiter;
    crLf = delimiter.length == 2;
    reading = readInto(spare);
  }

  /**
   * Waits for more input, once {@link #next} has returned null. Returns false after the timeout.
   */
  boolean await(long timeoutMs) throws IOException, InterruptedException {
    if (Thread.interrupted()) { // A read that is complete would not notice.
      throw new InterruptedException();
    }
    int count;
    try {
      count = reading.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new IOException(
          "Cannot read the input: " + requireNonNull(e.getCause()).getMessage() + ".", e);
    }
    ended = count < 0;
    if (!ended) {
      byte[] filled = spare;
      spare = chunk;
      chunk = filled;
      unread = Unpooled.wrappedBuffer(chunk).writerIndex(count);
      reading = readInto(spare);
    } else if (partial.size() > 0) {
      // Sleep for the interrupt of a Ctrl-C that has ended the pipe's writer within a line.
      TimeUnit.MILLISECONDS.sleep(SIGNAL_MS);
    }
    return true;
  }

  /** Returns the next line without its delimiter, or null if none has arrived in full. */
  byte @Nullable [] next() throws IOException {
    byte[] line = split();
    return line != null && crLf && endsWithReturn(line)
        ? Arrays.copyOf(line, line.length - 1)
        : line;
  }

  private byte @Nullable [] split() throws IOException {
    int start = unread.readerIndex();
    int found = delimiter.length == 0 ? -1 : unread.bytesBefore(delimiter[delimiter.length - 1]);
    int length = found < 0 ? unread.readableBytes() : found;
    unread.skipBytes(found < 0 ? length : length + 1);
    if (found >= 0 && partial.size() == 0) {
      return Arrays.copyOfRange(chunk, start, start + length);
    } else if (partial.size() + length > RecordOptions.MAX_TEXT_BYTES) {
      throw new IOException(
          "It is longer than "
              + NumberAndTimeFormatter.bytes((long) RecordOptions.MAX_TEXT_BYTES)
              + ", the limit for this heap (-Xmx in CASTELLAN_TOOL_OPTS).");
    }
    partial.write(chunk, start, length);
    if (found < 0 && (!ended || partial.size() == 0)) {
      return null;
    }
    byte[] line = partial.toByteArray();
    partial = new ByteArrayOutputStream();
    return line;
  }

  boolean hasEnded() {
    return ended;
  }

  static boolean endsWithReturn(byte[] line) {
    return line.length > 0 && line[line.length - 1] == '\r';
  }

  static boolean startsWithMark(byte[] line) {
    return line.length >= 3
        && line[0] == (byte) 0xef
        && line[1] == (byte) 0xbb
        && line[2] == (byte) 0xbf;
  }

  static boolean isBlank(byte[] line) {
    for (byte b : line) {
      if (b != ' ' && b != '\t' && b != '\r' && b != '\n') {
        return false;
      }
    }
    return true;
  }

  /** Returns the first line of a text file without its byte order mark. Fails for UTF-16. */
  static byte[] withoutMark(byte[] line) throws IOException {
    String start = new String(line, 0, Math.min(line.length, 8), StandardCharsets.ISO_8859_1);
    if (start.matches("(?s)(\\xff\\xfe|\\xfe\\xff).*|([ -~]\\x00){4}|(\\x00[ -~]){4}")) {
      throw new IOException(
          "The input seems to be UTF-16. Convert it, as with iconv -f UTF-16 -t UTF-8, or add -D '\\n' to send its bytes.");
    }
    return startsWithMark(line) ? Arrays.copyOfRange(line, 3, line.length) : line;
  }

  private CompletableFuture<Integer> readInto(byte[] buffer) {
    var count = new CompletableFuture<Integer>();
    reader.tryExecute(() -> {
      try {
        count.complete(in.read(buffer));
      } catch (IOException | RuntimeException e) {
        count.completeExceptionally(e);
      }
    });
    return count;
  }

  /** Does not wait for the thread, as nothing interrupts a read of standard input. */
  @Override
  public void close() {
    reader.shutdown();
  }
}
