package io.castellan.server.kafka.log.segment;

import io.castellan.server.storage.StorageException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Thrown when a segment's file does not exist. Usually the reader's view is stale and the log has
 * deleted the segment. Otherwise the file was deleted externally and the log must be {@linkplain
 * io.castellan.server.kafka.log.PartitionLog#repair repaired}.
 */
public final class SegmentFileMissingException extends StorageException {
  private static final long serialVersionUID = 1L;

  public SegmentFileMissingException(Path path) {
    super(
        path + ": the segment file was deleted during the lookup",
        path,
        new NoSuchFileException(path.toString()));
  }
}
