package io.castellan.server.zk.zab.quorum;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Hierarchical quorums ({@code group.N=1:2:3}, {@code weight.1=2}): a quorum holds more than half
 * of the weight in more than half of the groups. Voters and groups of weight 0 are ignored. If all
 * weights are 0, no set is a quorum.
 */
public final class HierarchicalQuorumVerifier implements ZabQuorumVerifier {
  private static final long DEFAULT_WEIGHT = 1;

  private final Map<Long, Long> groupOfVoter;
  private final Map<Long, Long> weightOfVoter;
  private final Map<Long, Long> weightOfGroup;

  /**
   * Creates a verifier.
   *
   * @param groupOfVoter the group ID of each voter
   * @param weights the non-negative {@code weight.N} values; voters without one have weight 1
   */
  public HierarchicalQuorumVerifier(Map<Long, Long> groupOfVoter, Map<Long, Long> weights) {
    this.groupOfVoter = Map.copyOf(groupOfVoter);
    Map<Long, Long> voters = new HashMap<>();
    Map<Long, Long> groups = new HashMap<>();
    groupOfVoter.forEach((voter, group) -> {
      long weight = weights.getOrDefault(voter, DEFAULT_WEIGHT);
      voters.put(voter, weight);
      if (weight > 0) {
        groups.merge(group, weight, Long::sum);
      }
    });
    this.weightOfVoter = Map.copyOf(voters);
    this.weightOfGroup = Map.copyOf(groups);
  }

  @Override
  public Set<Long> voters() {
    return groupOfVoter.keySet();
  }

  @Override
  public long weight(long serverId) {
    return weightOfVoter.getOrDefault(serverId, 0L);
  }

  @Override
  public boolean isQuorum(Set<Long> serverIds) {
    Map<Long, Long> weightByGroup = new HashMap<>();
    for (long id : serverIds) {
      Long group = groupOfVoter.get(id);
      if (group != null) {
        weightByGroup.merge(group, weight(id), Long::sum);
      }
    }
    int majorityGroups = 0;
    for (Map.Entry<Long, Long> group : weightOfGroup.entrySet()) {
      if (weightByGroup.getOrDefault(group.getKey(), 0L) > group.getValue() / 2) {
        majorityGroups++;
      }
    }
    return majorityGroups > weightOfGroup.size() / 2;
  }
}
