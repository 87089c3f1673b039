package io.castellan.server.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A small text file that is replaced atomically, so that after a crash it holds either the old or
 * the new text. Owned by one lane.
 *
 * <p>The new text is written to {@code <name>.tmp}, which is fsynced and renamed, and then the
 * directory is fsynced. Apache Kafka and ZooKeeper use the same order for their epoch, offset and
 * recovery files.
 */
public final class CheckpointFile {
  /** The suffix of the temporary file that is written and then renamed to the checkpoint file. */
  public static final String TEMPORARY_SUFFIX = ".tmp";

  /**
   * The maximum size of a checkpoint file that will be read. Real checkpoint files are far smaller.
   */
  public static final long MAX_BYTES = 256L << 20;

  private final Path path;
  private final Path temporary;

  /**
   * Creates a reader and writer for the checkpoint file at this path. The file need not exist yet.
   */
  public CheckpointFile(Path path) {
    this.path = path;
    this.temporary = path.resolveSibling(path.getFileName() + TEMPORARY_SUFFIX);
  }

  /** Returns the file's path. */
  public Path path() {
    return path;
  }

  /** Atomically and durably replaces the file's contents with the given text. */
  public void write(String text) {
    write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
  }

  /** Atomically and durably replaces the file's contents with the given bytes. */
  public void write(ByteBuffer bytes) {
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      DurableFileOps.fsync(channel, true);
    } catch (IOException e) {
      throw StorageException.failed("write", temporary, e);
    }
    DurableFileOps.rename(temporary, path);
  }

  /** Returns the contents of the checkpoint file, or null if the file does not exist. */
  public @Nullable String read() {
    return read(path);
  }

  /**
   * Returns the contents of the temporary file that an interrupted {@link #write} left behind, or
   * null if there is no such file.
   */
  public @Nullable String readTemporary() {
    return read(temporary);
  }

  private static @Nullable String read(Path file) {
    try {
      long size = Files.size(file);
      if (size > MAX_BYTES) {
        throw StorageException.corrupt(
            file,
            "the file has "
                + size
                + " bytes, which is too large for a checkpoint (the limit is "
                + MAX_BYTES
                + ")");
      }
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException e) {
      throw StorageException.failed("read", file, e);
    }
  }
}
