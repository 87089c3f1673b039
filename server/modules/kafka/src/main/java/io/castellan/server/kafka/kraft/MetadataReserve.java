package io.castellan.server.kafka.kraft;

import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps some space for a broker's metadata log, which by default shares its disk with partitions.
 * Without it, a broker whose disk they have filled could not learn of the deletion or the shorter
 * retention that frees it.
 *
 * <p>The space is held by a file that is open but unlinked, so it ends with the process. It is
 * released in steps too small for the partitions to resume their appends. Owned by the quorum's
 * lane.
 */
final class MetadataReserve implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MetadataReserve.class);

  /** About eight hours of the records that an idle controller writes. */
  private static final int BYTES = 4 << 20;

  private static final int STEP_BYTES = 256 << 10;
  private static final long REFILL_INTERVAL_MS = 60_000;

  private final Path directory;

  private @Nullable FileChannel file;

  MetadataReserve(Path directory) {
    this.directory = directory;
  }

  /** Takes the space, now or whenever the disk has plenty. */
  void keepFilled(Lane lane) {
    try {
      if ((file == null || file.size() < BYTES)
          && Files.getFileStore(directory).getUsableSpace() >= 4L * BYTES) {
        fill();
      }
    } catch (IOException e) {
      log.debug("Cannot reserve space for the metadata log reason={}", e.toString());
    }
    lane.schedule(REFILL_INTERVAL_MS, () -> keepFilled(lane));
  }

  private void fill() throws IOException {
    if (file == null) {
      file =
          FileChannel.open(
              directory.resolve("castellan.reserve.tmp"),
              StandardOpenOption.CREATE,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    byte[] step = new byte[STEP_BYTES];
    new Random().nextBytes(step); // A file system that compresses would not store zeros.
    while (file.size() < BYTES) {
      file.write(ByteBuffer.wrap(step), file.size());
    }
  }

  void releaseStep() {
    try {
      if (file != null) {
        file.truncate(Math.max(0, file.size() - STEP_BYTES));
      }
    } catch (IOException e) {
      log.debug("Cannot release space for the metadata log reason={}", e.toString());
    }
  }

  /** Call it after the lane has stopped. */
  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
