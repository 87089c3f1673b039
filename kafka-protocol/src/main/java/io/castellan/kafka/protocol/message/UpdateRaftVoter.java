package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Tag;
import io.castellan.kafka.protocol.schema.Uint16;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Updates a voter's listeners and supported {@code kraft.version} levels (KIP-853).
 *
 * <p>API key 82, version 0, flexible since version 0. Sent by voters to the leader.
 */
public final class UpdateRaftVoter {

  private UpdateRaftVoter() {}

  /** The UpdateRaftVoter request. */
  @Api(ApiKey.UPDATE_RAFT_VOTER)
  public record Request(
      @Nullable String clusterId,
      int currentLeaderEpoch,
      int voterId,
      Uuid voterDirectoryId,
      List<Listener> listeners,
      KRaftVersionFeature kRaftVersionFeature) {

    /** The address of a listener. */
    public record Listener(String name, String host, @Uint16 int port) {}

    /** The levels of {@code kraft.version} that the voter supports. */
    public record KRaftVersionFeature(short minSupportedVersion, short maxSupportedVersion) {}
  }

  /**
   * The UpdateRaftVoter response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.UPDATE_RAFT_VOTER)
  public record Response(int throttleTimeMs, short errorCode, @Tag(0) CurrentLeader currentLeader) {

    /** The leader that the responder knows. */
    public record CurrentLeader(
        @Default("-1") int leaderId, @Default("-1") int leaderEpoch, String host, int port) {}
  }
}
