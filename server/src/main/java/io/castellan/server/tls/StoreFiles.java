package io.castellan.server.tls;

import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Detects changes to key store and trust store files. The files are checked when a connection is
 * made, at most once per interval. Thread-safe.
 */
final class StoreFiles {
  private final List<Path> files = new ArrayList<>();
  private final long pauseNanos;
  private final AtomicLong lookedNanos = new AtomicLong(System.nanoTime());
  private final AtomicReference<String> seen;

  /**
   * Records the current state of the files.
   *
   * @param pauseNanos the minimum interval between checks
   */
  StoreFiles(TlsSettings settings, long pauseNanos) {
    this.pauseNanos = pauseNanos;
    for (TlsStore store : List.of(settings.keys(), settings.trust())) {
      for (String file : List.of(store.location(), store.passwordFile())) {
        if (!file.isEmpty()) {
          files.add(Path.of(file));
        }
      }
    }
    seen = new AtomicReference<>(look());
  }

  /** Returns true to exactly one caller after each change. */
  boolean haveChanged() {
    long now = System.nanoTime();
    long last = lookedNanos.get();
    if (now - last < pauseNanos || !lookedNanos.compareAndSet(last, now)) {
      return false;
    }
    String found = look();
    return !found.equals(seen.getAndSet(found));
  }

  private String look() {
    StringBuilder look = new StringBuilder();
    for (Path file : files) {
      try {
        look.append(Files.getLastModifiedTime(file)).append('/').append(Files.size(file));
      } catch (IOException e) {
        look.append("gone");
      }
      look.append(' ');
    }
    return look.toString();
  }

  @Override
  public String toString() {
    return files.toString();
  }
}
