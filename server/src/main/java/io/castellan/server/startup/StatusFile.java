package io.castellan.server.startup;

import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a node's health in a file, for {@code castellan-health}, which has neither a port to
 * ask nor credentials. Thread-safe. The lines are:
 *
 * <ol>
 *   <li>{@code in sync}, or the reason why not
 *   <li>{@code ready}, or the reason
 *   <li>{@code live}, or the reason
 *   <li>the last {@link StopVerdict}: its code, a space and its text
 *   <li>the heartbeat at which that verdict was asked for
 *   <li>the heartbeat, which counts the writes
 *   <li>whether the node has ever been ready
 * </ol>
 *
 * <p>A probe trusts the file only after it has seen the heartbeat change. That exposes a frozen or
 * dead process without comparing clocks or pids, so the file stays when the process ends. A verdict
 * costs requests to other nodes, so a probe has to ask for one, by touching the ready file.
 *
 * <p>The file stays open and its lines have a fixed width, so a write needs neither disk space nor
 * a descriptor.
 */
public final class StatusFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StatusFile.class);
  private static final int INTERVAL_MS = 250;
  private static final int LINE_BYTES = 512;

  private final Path readyFile;
  private final Path path;
  private final HealthSource health;
  private final Lane lane = new Lane("status-file", 1, Clock.SYSTEM, (failed, cause) -> {});
  private @Nullable RandomAccessFile file;
  private boolean failing;
  private boolean wasReady;
  private long heartbeat;
  private long touchedMs;
  private StopVerdict verdict = StopVerdict.unknown("no probe has asked");
  private long verdictAskedAt;

  private StatusFile(Path path, Path readyFile, HealthSource health) {
    this.readyFile = readyFile;
    this.path = path;
    this.health = health;
  }

  /** Keeps the status current from now on. */
  public static StatusFile start(Path path, Path readyFile, HealthSource health) {
    StatusFile status = new StatusFile(path, readyFile, health);
    status.lane.execute(status::repeat);
    status.lane.start();
    return status;
  }

  /** Creates the ready file. Whoever sees it finds a status from after the start beside it. */
  public synchronized void writeReadyFile(String contents) throws IOException {
    closeFile(); // Of two servers in a container, the last to be ready has both files.
    write();
    touchedMs = Files.writeString(readyFile, contents).toFile().lastModified();
  }

  private synchronized void repeat() {
    long modifiedMs = readyFile.toFile().lastModified();
    if (modifiedMs != touchedMs && modifiedMs != 0) {
      touchedMs = modifiedMs;
      long askedAt = heartbeat;
      var _ = health.canStop().thenAcceptAsync(found -> onVerdict(found, askedAt), lane);
    }
    write();
    lane.schedule(INTERVAL_MS, this::repeat);
  }

  private synchronized void onVerdict(StopVerdict found, long askedAt) {
    if (askedAt >= verdictAskedAt) {
      verdict = found;
      verdictAskedAt = askedAt;
    }
  }

  private void write() {
    String notReady = health.reasonNotReady();
    wasReady |= notReady == null;
    byte[] contents =
        pad(
            Objects.requireNonNullElse(health.reasonNotInSync(), "in sync"),
            Objects.requireNonNullElse(notReady, "ready"),
            Objects.requireNonNullElse(health.reasonNotLive(), "live"),
            verdict.code() + " " + verdict.text(),
            Long.toString(verdictAskedAt),
            Long.toString(++heartbeat),
            Boolean.toString(wasReady));
    try {
      if (file == null || !Files.exists(path)) {
        closeFile();
        Files.deleteIfExists(path);
        file = new RandomAccessFile(path.toFile(), "rw");
      }
      file.seek(0);
      file.write(contents);
      failing = false;
    } catch (IOException e) {
      // A heartbeat that stands still would get the server restarted. Without one it is only
      // unready.
      var _ = path.toFile().delete();
      if (!failing) {
        log.warn("Cannot write the health check's status file={} reason={}", path, e.toString());
      }
      failing = true;
    }
  }

  private static byte[] pad(String... lines) {
    byte[] contents = new byte[lines.length * LINE_BYTES];
    Arrays.fill(contents, (byte) ' ');
    for (int i = 0; i < lines.length; i++) {
      byte[] line = lines[i].replace('\n', ' ').getBytes(StandardCharsets.UTF_8);
      System.arraycopy(line, 0, contents, i * LINE_BYTES, Math.min(line.length, LINE_BYTES));
      contents[(i + 1) * LINE_BYTES - 1] = '\n';
    }
    return contents;
  }

  private synchronized void closeFile() throws IOException {
    RandomAccessFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    lane.close();
    closeFile();
  }
}
