package io.castellan.server.firststart;

import io.castellan.server.config.ConfigException;
import io.castellan.server.ensemble.EnsembleIdentity;
import io.castellan.server.firststart.ControllerAnswer.Kind;
import io.castellan.server.kafka.common.UuidGenerator;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the controllers' answers which cluster a new node belongs to.
 *
 * <p>A running controller settles it. If there is none, a majority of new voters agrees on a
 * cluster id. Each votes once: for its configured id, else for a vote that it has seen, else for a
 * random id if no voter with a lower node id answers. An id with a majority wins. If all have voted
 * and none has a majority, they all see the same votes and take the most frequent id.
 *
 * <p>Votes are not stored. A voter that restarts in mid-vote can at worst end up formatted with the
 * losing id, which Raft then refuses before the node has any data.
 *
 * <p>Owned by the startup thread, except that any thread may call {@link #vote}.
 */
final class ClusterChoice {
  private final int nodeId;
  private final boolean isVoter;
  private final int controllerCount;
  private final String ownId;
  private volatile String vote;

  /**
   * Creates the choice of one node.
   *
   * @param controllerCount includes this node if it is a voter
   * @param ownId the configured or formatted cluster id, or empty
   */
  ClusterChoice(int nodeId, boolean isVoter, int controllerCount, String ownId) {
    this.nodeId = nodeId;
    this.isVoter = isVoter;
    this.controllerCount = controllerCount;
    this.ownId = ownId;
    this.vote = ownId;
  }

  /** Returns the cluster id that this node has voted for, or an empty string. */
  String vote() {
    return vote;
  }

  /**
   * Takes one round of answers, and returns an {@code ENSEMBLE} or {@code RAFT} answer once the
   * cluster is known, or else null.
   *
   * @param answers by the node id of each other voter; the keys do not matter to a non-voter
   * @throws ConfigException if the node cannot become part of the cluster
   */
  @Nullable ControllerAnswer decide(Map<Integer, ControllerAnswer> answers) {
    Collection<ControllerAnswer> all = answers.values();
    if (!details(all, Kind.ENSEMBLE).isEmpty()) {
      return new ControllerAnswer(Kind.ENSEMBLE, "");
    }
    List<String> running = details(all, Kind.RAFT);
    List<String> told = running.stream().filter(id -> !id.isEmpty()).toList();
    if (ownId.isEmpty() && !told.isEmpty()) {
      return raft(told.get(0));
    }
    if (!ownId.isEmpty() && (told.contains(ownId) || (told.isEmpty() && !running.isEmpty()))) {
      return raft(ownId);
    }
    // A minority that disagrees may be the misconfigured side.
    List<String> rejections = details(all, Kind.REJECTED);
    if (2 * (rejections.size() + told.size()) >= controllerCount) {
      throw told.isEmpty() ? new ConfigException(rejections.get(0)) : foreign(told.get(0));
    }
    return isVoter && (running.isEmpty() || !ownId.isEmpty()) ? elect(answers) : null;
  }

  /** Returns whether a cluster would now be founded without a voter that has not answered. */
  static boolean wouldExclude(Collection<ControllerAnswer> answers) {
    int silent = details(answers, Kind.SILENT).size();
    return silent > 0 && silent + details(answers, Kind.NEW).size() == answers.size();
  }

  private @Nullable ControllerAnswer elect(Map<Integer, ControllerAnswer> answers) {
    TreeMap<Integer, String> votes = new TreeMap<>();
    answers.forEach((id, answer) -> {
      if (answer.kind() == Kind.NEW) {
        votes.put(id, answer.detail());
      }
    });
    if (2 * (votes.size() + 1) <= controllerCount) {
      return null;
    }
    if (vote.isEmpty()) {
      vote =
          votes.values().stream()
              .filter(other -> !other.isEmpty())
              .findFirst()
              .orElseGet(
                  () -> votes.lowerKey(nodeId) == null ? UuidGenerator.next().toString() : "");
    }
    votes.put(nodeId, vote);
    List<String> cast = votes.values().stream().filter(id -> !id.isEmpty()).toList();
    String leading = "";
    for (String id : cast) {
      if (Collections.frequency(cast, id) > Collections.frequency(cast, leading)) {
        leading = id;
      }
    }
    if (2 * Collections.frequency(cast, leading) <= controllerCount
        && cast.size() < controllerCount) {
      return null;
    }
    if (!ownId.isEmpty() && !ownId.equals(leading)) {
      throw foreign(leading);
    }
    return raft(leading);
  }

  private ConfigException foreign(String clusterId) {
    return new ConfigException(EnsembleIdentity.foreignId(ownId, clusterId));
  }

  private static ControllerAnswer raft(String clusterId) {
    return new ControllerAnswer(Kind.RAFT, clusterId);
  }

  private static List<String> details(Collection<ControllerAnswer> answers, Kind kind) {
    return answers.stream()
        .filter(answer -> answer.kind() == kind)
        .map(ControllerAnswer::detail)
        .toList();
  }
}
