package io.castellan.server.kafka.group.classic;

import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates classic groups.
 *
 * @param memberIdSuffixes supplies unique suffixes for new member ids
 */
public record ClassicGroupFactory(
    GroupCoordinatorOptions options, Supplier<String> memberIdSuffixes) {

  /** Creates an empty group. */
  public ClassicGroup create(String groupId, long nowMs) {
    return new ClassicGroup(groupId, options, memberIdSuffixes, nowMs);
  }

  /** Generates a member id; returns null if it would be too long to store. */
  public @Nullable String newMemberId(ClassicJoinGroupRequest request) {
    return request.newMemberId(memberIdSuffixes.get());
  }

  /** Restores a group from its stored metadata. Each member starts a full session timeout. */
  public ClassicGroup restore(PersistedClassicGroup stored, long nowMs) {
    return ClassicGroup.restore(stored, options, memberIdSuffixes, nowMs);
  }
}
