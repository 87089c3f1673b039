package io.castellan.server.kafka.zk.membership;

import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zkclient.ZkSessionCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the ID and password of the ZooKeeper session, so that after a kill the next process can
 * close that session and register immediately. The file is optional: without it, the next process
 * waits for the session to expire. I/O errors are therefore only logged, and the broker keeps
 * running on a failed or full disk.
 */
final class ZkSessionFile {
  private static final Logger log = LoggerFactory.getLogger(ZkSessionFile.class);
  private static final int MAX_QUEUED_WRITES = 16;

  private final @Nullable CheckpointFile file;
  private final String owner;
  private boolean written;
  private @Nullable BoundedWorkerPool writer;

  /**
   * Creates a store for the broker's ZooKeeper session ID and password.
   *
   * @param path the file, or null to store nothing
   * @param config the broker's keys
   */
  ZkSessionFile(@Nullable Path path, Map<String, String> config) {
    this.owner =
        config.get("broker.id")
            + " "
            + config.get("log.dirs")
            + " "
            + Objects.requireNonNullElseGet(
                config.get("advertised.listeners"), ZkSessionFile::hostName);
    this.file = path == null ? null : new CheckpointFile(path);
  }

  /** Returns the credentials of a previous session that was not closed, or null. */
  @Nullable ZkSessionCredentials read() {
    try {
      String line = file == null ? null : file.read();
      if (file == null || line == null || line.isEmpty() || isCopy(file)) {
        return null;
      }
      // Damage that leaves the line well-formed is caught by ZooKeeper, which checks the password.
      ZkSessionCredentials session = ZkSessionCredentials.fromLine(line);
      if (session == null) {
        throw StorageException.corrupt(file.path(), "the line is malformed");
      }
      return session;
    } catch (StorageException unreadable) {
      log.warn(
          "Cannot read the file with the broker's previous ZooKeeper session ID and password;"
              + " broker registration may be delayed until that session expires reason={}",
          unreadable.getMessage());
      return null;
    }
  }

  /**
   * A clone of a running broker's directory must not end that broker's session and take its place.
   */
  private boolean isCopy(CheckpointFile session) {
    String stored = ownerFile(session).read();
    return stored != null && !stored.equals(owner);
  }

  private static CheckpointFile ownerFile(CheckpointFile session) {
    return new CheckpointFile(
        session.path().resolveSibling(session.path().getFileName() + "_owner"));
  }

  /** Returns Linux's host name, which needs no lookup. */
  private static String hostName() {
    try {
      return String.join("", Files.readAllLines(Path.of("/proc/sys/kernel/hostname")));
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * Stores the credentials of a new ZooKeeper session. The first session's credentials are written
   * on the calling thread. Later ones are written in the background, so that a stalled disk cannot
   * keep the broker from registering again.
   */
  void write(ZkSessionCredentials session) {
    if (!written) {
      written = true;
      write(session.toLine());
      return;
    }
    if (writer == null) {
      writer = new BoundedWorkerPool("zk-session-file", 1, MAX_QUEUED_WRITES);
    }
    boolean _ = writer.tryExecute(() -> write(session.toLine()));
  }

  /** Clears the stored credentials after the session has been closed. */
  void clear() {
    if (writer != null) {
      writer.close();
    }
    write("");
  }

  private void write(String text) {
    try {
      if (file != null) {
        file.write(text);
        if (!owner.equals(ownerFile(file).read())) {
          ownerFile(file).write(owner);
        }
      }
    } catch (StorageException failed) {
      log.warn(
          "Cannot save the broker's ZooKeeper session ID and password to disk; after a crash, the"
              + " restarted broker will have to wait for this session to expire reason={}",
          failed.getMessage());
    }
  }
}
