package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.Uuid;

/**
 * Identifies one copy of the log. A node whose disk was replaced is another replica (KIP-853).
 *
 * @param directoryId the id of the metadata log directory, or zero for a static voter or an old
 *     peer
 */
public record ReplicaKey(int id, Uuid directoryId) {
  /** Returns the key of a replica whose directory is unknown. */
  public static ReplicaKey of(int id) {
    return new ReplicaKey(id, Uuid.ZERO);
  }

  /** Returns whether this key names the replica. A key without a directory names any. */
  public boolean matches(ReplicaKey replica) {
    return id == replica.id && (directoryId.isZero() || directoryId.equals(replica.directoryId));
  }

  @Override
  public String toString() {
    return directoryId.isZero() ? Integer.toString(id) : id + ":" + directoryId;
  }
}
