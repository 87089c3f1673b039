package io.castellan.server.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated disk with one log and small files that are replaced atomically. A crash keeps a
 * random prefix of the unsynced log entries, and keeps or reverts each unsynced file at random.
 *
 * @param <E> the type of a log entry
 */
public final class Disk<E> {
  private final Simulation simulation;
  private final Map<String, String> files = new HashMap<>();
  private final Map<String, String> forcedFiles = new HashMap<>();
  private final List<E> log = new ArrayList<>();
  private int forcedEntries;
  private long stallMs;

  /** Creates an empty disk. */
  public Disk(Simulation simulation) {
    this.simulation = simulation;
  }

  /** Returns a file's content, or null if it does not exist. */
  public @Nullable String read(String name) {
    return files.get(name);
  }

  /** Replaces a file without an fsync, so a crash may revert it. */
  public void write(String name, String content) {
    files.put(name, content);
  }

  /** Replaces a file durably. */
  public void writeForced(String name, String content) {
    files.put(name, content);
    forcedFiles.put(name, content);
  }

  /** Returns the log, oldest entry first. The caller must not modify it. */
  public List<E> log() {
    return log;
  }

  /** Appends to the log without an fsync, so a crash may lose the entry. */
  public void append(E entry) {
    log.add(entry);
  }

  /** Durably truncates the log to its first entries. */
  public void truncate(int entries) {
    log.subList(entries, log.size()).clear();
    forcedEntries = Math.min(forcedEntries, entries);
  }

  /** Sets the maximum latency of an fsync or other blocking write. */
  public void stall(long mostMs) {
    stallMs = mostMs;
  }

  /** Returns a random latency for a write that starts now. */
  public long writeMs() {
    return simulation.between(0, stallMs);
  }

  /**
   * Fsyncs the log entries appended so far, after a random latency. Files are not affected.
   *
   * @param host the disk's host; if it crashes first, the fsync has no effect
   * @param onSynced called once the entries are durable
   */
  public void force(Host host, Runnable onForced) {
    int entries = log.size();
    host.after(
        writeMs(),
        () -> {
          forcedEntries = Math.max(forcedEntries, Math.min(entries, log.size()));
          onForced.run();
        });
  }

  /** Discards a random part of the unsynced data. Call this when the host crashes. */
  public void crash() {
    int kept = (int) simulation.between(forcedEntries, log.size());
    log.subList(kept, log.size()).clear();
    forcedEntries = kept;
    for (Map.Entry<String, String> file : List.copyOf(files.entrySet())) {
      String forced = forcedFiles.get(file.getKey());
      if (simulation.chance(0.5)) {
        if (forced == null) {
          files.remove(file.getKey());
        } else {
          files.put(file.getKey(), forced);
        }
      }
    }
    forcedFiles.clear();
    forcedFiles.putAll(files);
  }
}
