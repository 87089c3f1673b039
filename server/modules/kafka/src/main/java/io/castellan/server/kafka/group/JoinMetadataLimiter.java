package io.castellan.server.kafka.group;

import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicJoinGroupRequest;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap that large JoinGroup metadata of classic group members may use, across all shards
 * of a broker. Joins with metadata of a normal size are always admitted. Thread-safe.
 *
 * <p>The log's size limit does not bound this memory: the coordinator keeps a member's metadata
 * until the member leaves, even if the group's record is too large for the log.
 */
public final class JoinMetadataLimiter {
  private static final Logger log = LoggerFactory.getLogger(JoinMetadataLimiter.class);

  static final int LARGE_BYTES = 16 << 10;

  private final long maxBytes;
  private final LongUnaryOperator addAndGet;

  /**
   * Creates a memory budget for JoinGroup metadata.
   *
   * @param addAndGet adds to the bytes in use and returns the new total; called on the lanes of all
   *     shards
   */
  public JoinMetadataLimiter(long maxBytes, LongUnaryOperator addAndGet) {
    this.addAndGet = addAndGet;
    this.maxBytes = maxBytes;
  }

  /**
   * Tracks one shard's use of the JoinGroup metadata budget. The usage is recomputed from the
   * shard's groups, so a member's bytes are released no matter how the member was removed. Owned by
   * the shard's lane.
   */
  final class Account {
    private final GroupRegistry groups;
    private final Set<String> largeGroups = new HashSet<>();
    private long bytes;
    private boolean rejecting;

    Account(GroupRegistry groups) {
      this.groups = groups;
    }

    /**
     * Returns whether a JoinGroup request fits within the memory limit for member metadata. A
     * request that does not enlarge the member's metadata always fits.
     */
    boolean admit(ClassicGroup group, ClassicJoinGroupRequest request) {
      if (request.metadataBytes() <= LARGE_BYTES) {
        return true;
      }
      long growth = group.metadataGrowth(request);
      long usedBytes = addAndGet.applyAsLong(0);
      if (growth > 0 && usedBytes + growth > maxBytes) {
        if (!rejecting) {
          log.warn(
              "Rejecting JoinGroup requests with large metadata, because the memory limit for group"
                  + " member metadata is reached. The clients will retry. Raise the broker's heap"
                  + " or -D{} group={} client={} requestBytes={} usedBytes={} maxBytes={}",
              KafkaResourceLimits.MAX_HELD_BYTES_PROPERTY,
              group.id(),
              request.clientId(),
              request.metadataBytes(),
              usedBytes,
              maxBytes);
        }
        rejecting = true;
        return false;
      }
      rejecting &= growth <= 0;
      largeGroups.add(group.id());
      return true;
    }

    /**
     * Recomputes how much of the JoinGroup metadata budget this shard's groups use. Must be called
     * after members may have joined or left.
     */
    void update() {
      if (largeGroups.isEmpty()) {
        return;
      }
      largeGroups.removeIf(groupId -> bytesOf(groupId) <= LARGE_BYTES);
      long totalBytes = largeGroups.stream().mapToLong(this::bytesOf).sum();
      var _ = addAndGet.applyAsLong(totalBytes - bytes);
      bytes = totalBytes;
    }

    private long bytesOf(String groupId) {
      GroupAndCommittedOffsets entry = groups.get(groupId);
      return entry != null && entry.group instanceof ClassicGroup group ? group.metadataBytes() : 0;
    }
  }
}
