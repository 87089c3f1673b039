package io.castellan.server.startup;

import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the result of {@code /health/in-sync} in a file beside the {@link ReadyFile}, for probes
 * that have neither a port to ask nor credentials. Its one line is {@code in sync}, or the reason
 * why the node is not. It is valid only while the ready file exists. Owned by its lane.
 */
public final class SyncStatusFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SyncStatusFile.class);
  private static final int INTERVAL_MS = 250;

  private final Path file;
  private final Supplier<@Nullable String> reasonNotInSync;
  private final Lane lane =
      new Lane(
          "sync-status",
          1,
          Clock.SYSTEM,
          (failed, cause) -> log.error("The health check's status is no longer updated", cause));
  private @Nullable String written;
  private boolean failing;

  private SyncStatusFile(Path file, Supplier<@Nullable String> reasonNotInSync) {
    this.file = file;
    this.reasonNotInSync = reasonNotInSync;
  }

  /** Writes the status and keeps it current. Call it before the ready file is created. */
  public static SyncStatusFile start(Path readyFile, Supplier<@Nullable String> reasonNotInSync) {
    SyncStatusFile status = new SyncStatusFile(Path.of(readyFile + ".status"), reasonNotInSync);
    status.write();
    status.lane.execute(status::repeat);
    status.lane.start();
    return status;
  }

  private void repeat() {
    write();
    lane.schedule(INTERVAL_MS, this::repeat);
  }

  private void write() {
    String status = Objects.requireNonNullElse(reasonNotInSync.get(), "in sync");
    if (status.equals(written)) {
      return;
    }
    try {
      Path next = Files.writeString(Path.of(file + ".tmp"), status + "\n");
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      written = status;
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        log.warn("Cannot write the health check's status file={} reason={}", file, e.toString());
      }
      failing = true;
      delete(); // A probe must not pass on an outdated status.
    }
  }

  private void delete() {
    written = null;
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      log.debug("Cannot delete {}", file, e);
    }
  }

  @Override
  public void close() {
    lane.close();
    delete();
  }
}
