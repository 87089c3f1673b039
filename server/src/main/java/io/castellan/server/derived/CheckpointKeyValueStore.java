package io.castellan.server.derived;

/** A file of named maps that hold state which can be rebuilt from the logs. Thread-safe. */
public interface CheckpointKeyValueStore extends AutoCloseable {

  /** Returns the map with this name, creating it if necessary. */
  DiskBackedByteArrayMap map(String name);

  /** Makes all changes so far durable. */
  void commit();

  /** Closes the file without committing. */
  @Override
  void close();
}
