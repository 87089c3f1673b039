package io.castellan.server.kafka.group.common;

import java.util.List;
import java.util.Set;

/**
 * A consumer, share or streams group as its describe request reports it.
 *
 * @param state the group state, such as "Stable"
 * @param epoch the group epoch
 * @param targetEpoch the assignment epoch
 * @param assignor the name of the selected assignor
 * @param members sorted by id
 */
public record GroupDescription<M, E>(
    String state, int epoch, int targetEpoch, String assignor, List<Member<M, E>> members) {

  /** A member with its member epoch. A consumer's assignment includes what it has yet to revoke. */
  public record Member<M, E>(String id, int epoch, M metadata, Set<E> assignment, Set<E> target) {}
}
