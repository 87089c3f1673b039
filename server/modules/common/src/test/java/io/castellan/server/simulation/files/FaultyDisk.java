package io.castellan.server.simulation.files;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Wraps a directory in a simulated disk that counts operations, injects failures and disk-full
 * errors, and journals every change. Thread-safe.
 *
 * <pre>{@code
 * FaultyDisk disk = FaultyDisk.over(temporaryDirectory);
 * disk.failNth(3, SimulatedFileOperation.of(Kind.FSYNC, ".log"), FaultyDisk.INPUT_OUTPUT_ERROR);
 * SomeStore store = SomeStore.open(disk.root());
 * }</pre>
 */
public final class FaultyDisk {
  /** Linux's error text for ENOSPC. */
  public static final String NO_SPACE = "No space left on device";

  /** Linux's error text for EIO. */
  public static final String INPUT_OUTPUT_ERROR = "Input/output error";

  /**
   * An injected I/O fault. {@code remaining} is the number of matching operations that still
   * succeed before the fault triggers.
   */
  private static final class Fault {
    final Predicate<SimulatedFileOperation> matcher;
    final String reason;
    final boolean once;
    int remaining;

    Fault(Predicate<SimulatedFileOperation> matcher, String reason, boolean once, int remaining) {
      this.matcher = matcher;
      this.reason = reason;
      this.once = once;
      this.remaining = remaining;
    }
  }

  private final Path directory;
  private final FaultyFileSystem fileSystem;
  private final SimulatedDiskChangeHistory journal;
  private final List<Fault> faults = new ArrayList<>();
  private final List<SimulatedFileOperation> operations = new ArrayList<>();
  private long freeBytes = Long.MAX_VALUE;
  private Predicate<SimulatedFileOperation> hanging = operation -> false;

  private FaultyDisk(Path directory) throws IOException {
    this.directory = directory.toRealPath();
    this.journal = new SimulatedDiskChangeHistory(this.directory);
    this.fileSystem = new FaultyFileSystem(this);
  }

  /**
   * Wraps a directory, whose existing contents count as fsynced.
   *
   * @param directory a directory on the default file system
   */
  public static FaultyDisk over(Path directory) throws IOException {
    return new FaultyDisk(directory);
  }

  /**
   * Returns the root directory of this simulated disk. File operations on the returned path are
   * subject to the injected faults.
   */
  public Path root() {
    return fileSystem.wrap(directory);
  }

  /** Returns a copy of a config record whose paths below this disk's directory are on this disk. */
  @SuppressWarnings("unchecked")
  public <T> T redirect(T value) {
    Object copy = value;
    if (value instanceof Path path && path.startsWith(directory)) {
      copy = fileSystem.wrap(path);
    } else if (value instanceof List<?> list) {
      copy = list.stream().map(this::redirect).toList();
    } else if (value instanceof Map<?, ?> map) {
      Map<Object, Object> entries = new LinkedHashMap<>();
      map.forEach((key, entry) -> entries.put(redirect(key), entry));
      copy = entries;
    } else if (value instanceof Record record) {
      copy = redirectComponents(record);
    }
    return Objects.equals(copy, value) ? value : (T) copy;
  }

  private Object redirectComponents(Record record) {
    List<Class<?>> types = new ArrayList<>();
    List<Object> values = new ArrayList<>();
    try {
      for (RecordComponent component : record.getClass().getRecordComponents()) {
        types.add(component.getType());
        values.add(redirect(component.getAccessor().invoke(record)));
      }
      return record
          .getClass()
          .getConstructor(types.toArray(Class<?>[]::new))
          .newInstance(values.toArray());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Cannot copy " + record.getClass(), e);
    }
  }

  /** Returns the journal that records every change made to this simulated disk. */
  public SimulatedDiskChangeHistory journal() {
    return journal;
  }

  /**
   * Fails every matching operation until {@link #heal}.
   *
   * @param reason the message of the {@link IOException}
   */
  public synchronized void failWhen(Predicate<SimulatedFileOperation> matcher, String reason) {
    faults.add(new Fault(matcher, reason, false, 0));
  }

  /**
   * Makes the nth file operation that matches the predicate fail, once.
   *
   * @param n the number of the matching operation that fails, counting from 1
   */
  public synchronized void failNth(
      int n, Predicate<SimulatedFileOperation> matcher, String reason) {
    faults.add(new Fault(matcher, reason, true, n - 1));
  }

  /** Blocks every matching operation until {@link #heal}, like an unresponsive disk. */
  public synchronized void hangWhen(Predicate<SimulatedFileOperation> matcher) {
    hanging = matcher;
  }

  /**
   * Limits the free space. A write that exceeds it writes what fits and then fails with ENOSPC.
   * Deleting or truncating files frees space.
   */
  public synchronized void setFreeSpace(long bytes) {
    freeBytes = bytes;
  }

  /**
   * Makes the simulated disk healthy again: removes all injected failures, resumes hanging
   * operations and lifts the disk space limit.
   */
  public synchronized void heal() {
    faults.clear();
    freeBytes = Long.MAX_VALUE;
    hanging = operation -> false;
    notifyAll();
  }

  /** Returns all operations so far in order, including failed ones. */
  public synchronized List<SimulatedFileOperation> operations() {
    return List.copyOf(operations);
  }

  /** Returns how many of the recorded file operations match the predicate. */
  public synchronized long count(Predicate<SimulatedFileOperation> matcher) {
    return operations.stream().filter(matcher).count();
  }

  /**
   * Clears the list of operations that {@link #count} searches. The journal of disk changes, which
   * is used to simulate crashes, is kept.
   */
  public synchronized void clearOperations() {
    operations.clear();
  }

  FaultyFileSystem fileSystem() {
    return fileSystem;
  }

  /**
   * Called before each file operation on the simulated disk. Records the operation, and makes it
   * hang or fail if an injected fault matches it.
   */
  synchronized void onOperation(SimulatedFileOperation.Kind kind, Path real, long bytes)
      throws IOException {
    SimulatedFileOperation operation =
        new SimulatedFileOperation(kind, fileSystem.wrap(real), bytes);
    operations.add(operation);
    while (hanging.test(operation)) {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted during a simulated disk hang");
      }
    }
    for (Fault fault : List.copyOf(faults)) {
      if (fault.matcher.test(operation) && fault.remaining-- <= 0) {
        if (fault.once) {
          faults.remove(fault);
        }
        throw new IOException(fault.reason);
      }
    }
  }

  /**
   * Takes free space on the simulated disk for a growing file. Returns the number of bytes granted,
   * which is less than requested if the disk fills up.
   */
  synchronized long allocateSpace(long bytes) {
    long allocated = Math.min(bytes, freeBytes);
    if (freeBytes != Long.MAX_VALUE) {
      freeBytes -= allocated;
    }
    return allocated;
  }

  synchronized void releaseSpace(long bytes) {
    if (freeBytes != Long.MAX_VALUE) {
      freeBytes += bytes;
    }
  }
}
