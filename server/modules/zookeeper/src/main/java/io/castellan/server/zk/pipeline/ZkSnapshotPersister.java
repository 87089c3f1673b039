package io.castellan.server.zk.pipeline;

import io.castellan.server.zk.tree.ZkSnapshotContents;
import java.nio.file.Path;

/** Writes a snapshot to disk. Runs on the snapshot lane. */
@FunctionalInterface
public interface ZkSnapshotPersister {
  /**
   * Writes a snapshot that is complete and readable on return.
   *
   * @return the snapshot file
   * @throws io.castellan.server.storage.StorageException if the disk fails
   */
  Path write(ZkSnapshotContents image);
}
