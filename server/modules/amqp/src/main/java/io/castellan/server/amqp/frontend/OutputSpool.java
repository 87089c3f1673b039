package io.castellan.server.amqp.frontend;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.net.BlockingTaskThreadPools;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A file with output that a client has not read yet. It has no name, so it ends with the process.
 * Owned by the connection's event loop; the file is used on other threads, one operation at a time.
 */
final class OutputSpool implements AutoCloseable {
  private static final Executor DISK = BlockingTaskThreadPools.pool("amqp-spool", 2);

  private interface Operation<T> {
    T run() throws IOException;
  }

  private final Path directory;
  private CompletableFuture<?> last = completedFuture(null);
  private @Nullable FileChannel file;
  private volatile long readPosition;
  private volatile long size;

  OutputSpool(Path directory) {
    this.directory = directory;
  }

  long size() {
    return size;
  }

  boolean isDrained() {
    return readPosition == size;
  }

  /** Appends all of the buffers or none, and leaves them unchanged. */
  CompletableFuture<?> append(List<ByteBuf> buffers) {
    return submit(() -> {
      if (file == null) {
        file =
            FileChannel.open(
                Files.createTempFile(directory, "castellan-amqp-", ".spool"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
      }
      long end = size;
      for (ByteBuf buffer : buffers) {
        // In chunks, because the JDK keeps a direct buffer as large as a thread's largest
        // write.
        for (int from = buffer.readerIndex(); from < buffer.writerIndex(); ) {
          int written =
              file.write(
                  buffer.nioBuffer(
                      from, Math.min(SocketOutput.CHUNK_BYTES, buffer.writerIndex() - from)),
                  end);
          from += written;
          end += written;
        }
      }
      // Only now, so that the bytes of a failed append are never read, and are overwritten.
      size = end;
      return end;
    });
  }

  CompletableFuture<ByteBuf> readChunk() {
    return submit(() -> {
      long from = readPosition;
      ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(SocketOutput.CHUNK_BYTES, size - from));
      if (requireNonNull(file).read(chunk, from) < 0) {
        throw new IOException("a spool file is too short");
      }
      readPosition = from + chunk.position();
      return Unpooled.wrappedBuffer(chunk.flip());
    });
  }

  private <T> CompletableFuture<T> submit(Operation<T> operation) {
    CompletableFuture<T> result =
        last.handleAsync(
            (_, earlierFailure) -> {
              try {
                return operation.run();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            DISK);
    last = result.thenRun(() -> {});
    return result;
  }

  @Override
  public void close() {
    submit(() -> {
      if (file != null) {
        file.close();
      }
      return true;
    });
  }
}
