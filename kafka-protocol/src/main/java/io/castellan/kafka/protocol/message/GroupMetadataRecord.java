package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.NullableSince;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code __consumer_offsets} record that stores a classic group and its members. The int16
 * version that precedes the key and the value is not part of these schemas.
 */
public final class GroupMetadataRecord {
  private GroupMetadataRecord() {}

  /** The key of the record that stores a classic group. */
  @Versions(first = 2, last = 2)
  public record Key(String group) {}

  /**
   * The value of the record that stores a classic group and its members.
   *
   * @param protocolType "consumer" for consumer groups; empty for a group that only stores offsets
   * @param protocol the assignment strategy, or null if the group is empty
   * @param leader the member id of the group leader, or null if the group is empty
   * @param currentStateTimestamp the time at which the group entered its current state, in
   *     milliseconds, or -1 if unknown
   */
  @Versions(last = 4, flexibleSince = 4)
  public record Value(
      String protocolType,
      int generation,
      @Nullable String protocol,
      @Nullable String leader,
      @Since(2) @Ignorable @Default("-1") long currentStateTimestamp,
      List<Member> members) {

    /**
     * The stored metadata of a classic group member.
     *
     * @param rebalanceTimeout the rebalance timeout in milliseconds, or -1 to use the session
     *     timeout
     * @param sessionTimeout the session timeout in milliseconds
     * @param subscription the subscription that the member sent in JoinGroup
     * @param assignment the assignment that the group leader computed for the member
     */
    public record Member(
        String memberId,
        @Since(3) @NullableSince(3) @Ignorable @Default("null") @Nullable String groupInstanceId,
        String clientId,
        String clientHost,
        @Since(1) @Ignorable @Default("-1") int rebalanceTimeout,
        int sessionTimeout,
        Bytes subscription,
        Bytes assignment) {}
  }
}
