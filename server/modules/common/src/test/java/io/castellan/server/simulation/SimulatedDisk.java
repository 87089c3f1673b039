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
public final class SimulatedDisk<E> {
  private final DiscreteEventSimulation simulation;
  private final Map<String, String> files = new HashMap<>();
  private final Map<String, String> syncedFiles = new HashMap<>();
  private final List<E> log = new ArrayList<>();
  private int syncedEntries;
  private long maxLatencyMs;

  /** Creates an empty disk. */
  public SimulatedDisk(DiscreteEventSimulation simulation) {
    this.simulation = simulation;
  }

  /** Returns a file's content, or null if it does not exist. */
  public @Nullable String read(String name) {
    return files.get(name);
  }

  /**
   * Replaces the contents of a simulated file without an fsync, so a crash may restore the old
   * contents.
   */
  public void write(String name, String content) {
    files.put(name, content);
  }

  /**
   * Replaces the content of a simulated file and fsyncs it, so that the new content survives a
   * crash.
   */
  public void writeAndFsync(String name, String content) {
    files.put(name, content);
    syncedFiles.put(name, content);
  }

  /**
   * Returns the entries of the simulated disk's log, oldest first. The caller must not modify the
   * list.
   */
  public List<E> log() {
    return log;
  }

  /** Appends to the log without an fsync, so a crash may lose the entry. */
  public void append(E entry) {
    log.add(entry);
  }

  /** Durably truncates the log, keeping only the given number of entries. */
  public void truncate(int entries) {
    log.subList(entries, log.size()).clear();
    syncedEntries = Math.min(syncedEntries, entries);
  }

  /** Sets the maximum latency of an fsync or other blocking write. */
  public void setMaxLatency(long maxMs) {
    maxLatencyMs = maxMs;
  }

  /** Returns a random latency for a write that starts now. */
  public long nextLatencyMs() {
    return simulation.between(0, maxLatencyMs);
  }

  /**
   * Fsyncs the log entries appended so far, after a random latency. Files are not affected.
   *
   * @param host the disk's host; if it crashes first, the fsync has no effect
   * @param onSynced called once the entries are durable
   */
  public void fsync(SimulatedHost host, Runnable onSynced) {
    int entries = log.size();
    host.after(
        nextLatencyMs(),
        () -> {
          syncedEntries = Math.max(syncedEntries, Math.min(entries, log.size()));
          onSynced.run();
        });
  }

  /** Discards a random part of the unsynced data. Call this when the host crashes. */
  public void crash() {
    int kept = (int) simulation.between(syncedEntries, log.size());
    log.subList(kept, log.size()).clear();
    syncedEntries = kept;
    for (Map.Entry<String, String> file : List.copyOf(files.entrySet())) {
      String synced = syncedFiles.get(file.getKey());
      if (simulation.chance(0.5)) {
        if (synced == null) {
          files.remove(file.getKey());
        } else {
          files.put(file.getKey(), synced);
        }
      }
    }
    syncedFiles.clear();
    syncedFiles.putAll(files);
  }
}
