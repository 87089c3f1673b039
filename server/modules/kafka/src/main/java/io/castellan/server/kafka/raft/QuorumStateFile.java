package io.castellan.server.kafka.raft;

import static java.util.stream.Collectors.joining;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.raft.core.ElectionState;
import io.castellan.server.kafka.raft.core.QuorumMembership;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Apache Kafka's {@code quorum-state}: one line of JSON, whose {@code data_version} follows {@code
 * kraft.version}.
 */
final class QuorumStateFile {
  static final String NAME = "quorum-state";

  private static final Pattern FIELD = Pattern.compile("\"(\\w+)\"\\s*:\\s*\"?([\\w-]*)");

  private final CheckpointFile file;

  QuorumStateFile(Path directory) {
    file = new CheckpointFile(directory.resolve(NAME));
  }

  /** Returns the stored state, or null if there is no file. */
  @Nullable ElectionState read() {
    String text = file.read();
    if (text == null) {
      return null;
    }
    Map<String, String> fields = new HashMap<>();
    for (Matcher field = FIELD.matcher(text); field.find(); ) {
      fields.put(field.group(1), field.group(2));
    }
    try {
      int version = number(fields, "data_version");
      int epoch = number(fields, "leaderEpoch");
      int votedId = number(fields, "votedId");
      if (version < 0 || version > 1 || epoch < 0) {
        throw new IllegalArgumentException("data_version " + version + ", leaderEpoch " + epoch);
      }
      Uuid directoryId =
          version == 0 ? Uuid.ZERO : Uuid.parse(fields.getOrDefault("votedDirectoryId", ""));
      return new ElectionState(
          epoch,
          number(fields, "leaderId"),
          votedId < 0 ? null : new ReplicaKey(votedId, directoryId));
    } catch (IllegalArgumentException e) {
      throw StorageException.corrupt(
          file.path(),
          "the file is damaged ("
              + e.getMessage()
              + "). Delete it and restart: the node then asks the other voters for the epoch before"
              + " it votes");
    }
  }

  private static int number(Map<String, String> fields, String name) {
    String text = fields.get(name);
    if (text == null) {
      throw new IllegalArgumentException(name + " is missing");
    }
    return Integer.parseInt(text);
  }

  /**
   * Returns only once the state is durable, so that a restart cannot allow a second vote in an
   * epoch.
   */
  void write(ElectionState state, QuorumMembership membership) {
    ReplicaKey voted = state.voted() == null ? ReplicaKey.of(-1) : state.voted();
    String election =
        "\"leaderId\":"
            + state.leaderId()
            + ",\"leaderEpoch\":"
            + state.epoch()
            + ",\"votedId\":"
            + voted.id();
    if (membership.kraftVersion() > 0) {
      file.write(
          "{"
              + election
              + ",\"votedDirectoryId\":\""
              + voted.directoryId()
              + "\",\"data_version\":1}");
      return;
    }
    String voters =
        membership.voters().ids().stream()
            .map(id -> "{\"voterId\":" + id + "}")
            .collect(joining(","));
    file.write(
        "{\"clusterId\":\"\","
            + election
            + ",\"appliedOffset\":0,\"currentVoters\":["
            + voters
            + "],\"data_version\":0}");
  }
}
