package io.castellan.server.kafka.raft;

import io.castellan.server.kafka.log.CheckpointFileFormat;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.raft.core.DataLoss;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.List;

/**
 * Finds out at start-up what a controller may have lost, and remembers it until the node has made
 * up for it. Starting destroys the evidence, so without the file a second restart would forget.
 */
final class DataLossFile {
  static final String NAME = "castellan.rejoining";

  private final Path directory;
  private final CheckpointFile file;

  DataLossFile(Path directory) {
    this.directory = directory;
    this.file = new CheckpointFile(directory.resolve(NAME));
  }

  /**
   * Returns what was lost, and records it.
   *
   * @throws StorageException if records are missing and no other voter has them
   */
  DataLoss detect(RaftConfig raft, MetadataLogReader.Contents found, boolean hasQuorumState) {
    QuorumConfig config = raft.quorum();
    if (!config.isController()) {
      return DataLoss.NONE;
    }
    boolean truncated = isTruncated(found);
    boolean isEmpty = found.log().end().offset() == 0;
    VoterSet dynamic = found.log().membership().voters();
    boolean isStatic = dynamic.size() == 0 && config.staticVoters().containsKey(config.self().id());
    if (dynamic.isOnly(config.self()) || (isStatic && config.staticVoters().size() == 1)) {
      if (truncated) {
        throw StorageException.corrupt(
            epochFile().path(),
            "the file lists records that the metadata log no longer has, and this node is the only"
                + " voter. Restore the segments, or delete this file to start without them");
      }
      // A sole voter normally has nobody to catch up with. But a script that formats every empty
      // disk with --standalone may run after the quorum has grown, so a node with an empty log asks
      // the other bootstrap servers first, if there are any.
      if (!isEmpty
          || isStatic
          || config.endpoints().values().containsAll(config.bootstrapServers())) {
        return DataLoss.NONE;
      }
    }
    boolean lostDisk = isEmpty && raft.hasRun();
    if (isStatic && config.staticVoters().size() == 2 && !lostDisk) {
      // Every majority includes the other voter, which has lost nothing.
      return DataLoss.NONE;
    }
    String stored = file.read();
    DataLoss loss = DataLoss.NONE;
    // Damage to the last batch looks like a torn write, but this node may have acknowledged it.
    boolean lostCommitted =
        CommittedOffsetFile.read(directory) > found.log().end().offset()
            && !dynamic.isOnly(config.self());
    if (truncated || lostCommitted || (isEmpty && (!hasQuorumState || stored != null))) {
      loss = lostDisk ? DataLoss.DISK : DataLoss.LOG;
    } else if (stored != null) {
      return stored.trim().equals(DataLoss.VOTE.name()) ? DataLoss.VOTE : DataLoss.LOG;
    } else if (!hasQuorumState && found.log().end().offset() > found.log().start().offset()) {
      // The records show that this node has been in the quorum, so it may have voted.
      loss = DataLoss.VOTE;
    }
    if (loss != DataLoss.NONE) {
      file.write(loss.name() + "\n");
    }
    return loss;
  }

  /** Returns whether the leader epoch checkpoint knows of records beyond the log's end. */
  private boolean isTruncated(MetadataLogReader.Contents found) {
    try {
      List<String[]> epochs = CheckpointFileFormat.read(epochFile(), 2);
      return !epochs.isEmpty()
          && !found.stale()
          && (found.segments().isEmpty()
              || CheckpointFileFormat.parseLong(epochs.get(epochs.size() - 1)[1], directory)
                  > found.log().end().offset());
    } catch (StorageException damaged) {
      // Recovery rebuilds the checkpoint, and says so.
      return false;
    }
  }

  private CheckpointFile epochFile() {
    return new CheckpointFile(directory.resolve(LeaderEpochFileCache.FILE));
  }

  void delete() {
    DurableFileOps.delete(file.path());
  }
}
