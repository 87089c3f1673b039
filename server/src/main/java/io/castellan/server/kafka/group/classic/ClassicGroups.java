package io.castellan.server.kafka.group.classic;

import io.castellan.server.kafka.group.base.GroupSettings;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates classic groups.
 *
 * @param memberIdSuffixes supplies unique suffixes for new member ids
 */
public record ClassicGroups(GroupSettings settings, Supplier<String> memberIdSuffixes) {

  /** Creates an empty group. */
  public ClassicGroup create(String groupId, long nowMs) {
    return new ClassicGroup(groupId, settings, memberIdSuffixes, nowMs);
  }

  /** Generates a member id; returns null if it would be too long to store. */
  public @Nullable String newMemberId(JoinRequest request) {
    return request.newMemberId(memberIdSuffixes.get());
  }

  /** Restores a group from its stored metadata. Each member starts a full session timeout. */
  public ClassicGroup restore(GroupSnapshot stored, long nowMs) {
    return ClassicGroup.restore(stored, settings, memberIdSuffixes, nowMs);
  }
}
