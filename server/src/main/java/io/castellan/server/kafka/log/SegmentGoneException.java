package io.castellan.server.kafka.log;

import io.castellan.server.storage.StorageException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * A segment's file does not exist. Usually the reader's view is old and the log has deleted the
 * segment since; otherwise someone else has deleted the file, and the log must be {@linkplain
 * PartitionLog#repair repaired}.
 */
final class SegmentGoneException extends StorageException {
  private static final long serialVersionUID = 1L;

  SegmentGoneException(Path path) {
    super(
        path + ": deleted while it was looked up", path, new NoSuchFileException(path.toString()));
  }
}
