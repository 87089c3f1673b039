package io.castellan.server.kafka.raft;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers across restarts how much of the metadata log is committed, so that a leader that has
 * lost records cannot have the last copy of them truncated. Any lower value is valid too, so the
 * file is not fsynced, and a missing or damaged one means 0.
 */
public final class CommittedOffsetFile {
  private static final Logger LOG = LoggerFactory.getLogger(CommittedOffsetFile.class);

  private static final String NAME = "castellan.committed";

  /** The offset, and its complement as a check. */
  private static final int BYTES = 2 * Long.BYTES;

  private final Path path;
  private long stored;

  /** Reads the file, and lowers it to the end of a log that has lost its tail. */
  CommittedOffsetFile(Path directory, long endOffset) {
    path = directory.resolve(NAME);
    stored = read(directory);
    lowerTo(endOffset);
  }

  void lowerTo(long endOffset) {
    if (stored > endOffset) {
      write(endOffset);
    }
  }

  /** Returns the offset in a metadata log's directory. Apache Kafka does not advance it. */
  public static long read(Path directory) {
    try (InputStream in = Files.newInputStream(directory.resolve(NAME))) {
      ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(BYTES));
      return bytes.limit() == BYTES && bytes.getLong(0) == ~bytes.getLong(Long.BYTES)
          ? bytes.getLong(0)
          : 0;
    } catch (IOException e) {
      return 0;
    }
  }

  long offset() {
    return stored;
  }

  void advance(long offset) {
    if (offset > stored) {
      write(offset);
    }
  }

  private void write(long offset) {
    stored = offset;
    try {
      Files.write(
          path,
          ByteBuffer.allocate(BYTES).putLong(offset).putLong(~offset).array(),
          StandardOpenOption.CREATE,
          StandardOpenOption.WRITE);
    } catch (IOException e) {
      LOG.debug("Cannot store the committed offset file={}", path, e);
    }
  }
}
