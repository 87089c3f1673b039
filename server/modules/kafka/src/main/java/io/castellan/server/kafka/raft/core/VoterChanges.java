package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.raft.core.RaftRequest.AddVoter;
import io.castellan.server.kafka.raft.core.RaftResponse.Flag;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voters for a leader (KIP-853). A change adds or removes one voter, so every majority
 * of the old voters overlaps every majority of the new ones. It starts only when the previous
 * change and a record of this epoch are committed.
 */
final class VoterChanges {
  private static final Logger LOG = LoggerFactory.getLogger(VoterChanges.class);

  private static final class Change {
    final Consumer<RaftResponse> responder;
    final long deadlineMs;
    boolean appended;

    Change(Consumer<RaftResponse> responder, long deadlineMs) {
      this.responder = responder;
      this.deadlineMs = deadlineMs;
    }
  }

  private final RaftNode node;
  private final RaftLeader leader;

  /** What static voters have reported about themselves, which an upgrade writes to the log. */
  private final Map<Integer, Voter> reported = new HashMap<>();

  private @Nullable Change pending;

  VoterChanges(RaftNode node, RaftLeader leader) {
    this.node = node;
    this.leader = leader;
    reported.put(node.id(), node.config.asVoter());
  }

  void handle(RaftRequest request, Consumer<RaftResponse> responder) {
    RaftResponse response =
        switch (request) {
          case AddVoter add -> add(add, responder);
          case RaftRequest.RemoveVoter remove -> remove(remove.key(), responder);
          case RaftRequest.UpdateVoter update -> update(update.voter());
          default -> node.error(ErrorCode.INVALID_REQUEST);
        };
    if (response != null) {
      responder.accept(response);
    }
  }

  /** Returns the refusal, or null if the change is under way. */
  private @Nullable RaftResponse add(AddVoter request, Consumer<RaftResponse> responder) {
    ReplicaKey key = request.key();
    HostPort address = request.endpoints().get(node.config.listener());
    if (!isComplete(key)) {
      return refuse(ErrorCode.INVALID_REQUEST, "Add voter request didn't include a valid voter");
    }
    if (address == null) {
      return refuse(
          ErrorCode.INVALID_REQUEST,
          "Add voter request didn't include the endpoint (%s) for the default listener %s"
              .formatted(request.endpoints(), node.config.listener()));
    }
    RaftResponse refusal = checkMayChange("adding");
    if (refusal != null) {
      return refusal;
    }
    if (node.voters().get(key.id()) != null) {
      return refuse(
          ErrorCode.DUPLICATE_VOTER,
          "The voter id for %s is already part of the set of voters %s.".formatted(key, keys()));
    }
    Change change = new Change(responder, node.nowMs + request.timeoutMs());
    pending = change;
    node.send(
        address,
        new RaftRequest.Versions(),
        response -> {
          if (pending == change) {
            onVersions(change, request, response);
          }
        });
    return null;
  }

  private void onVersions(Change change, AddVoter request, RaftResponse response) {
    if (!(response.body() instanceof RaftResponse.Versions versions)) {
      finish(
          refuse(
              ErrorCode.REQUEST_TIMED_OUT,
              "Aborted add voter operation for %s since API_VERSIONS returned an error %s"
                  .formatted(request.key(), response.error())));
      return;
    }
    Voter voter = new Voter(request.key(), request.endpoints(), versions.min(), versions.max());
    if (!voter.supports(kraftVersion())) {
      finish(
          refuse(
              ErrorCode.INVALID_REQUEST,
              "Aborted add voter operation for %s since the kraft.version range (min: %d, max: %d) doesn't support the finalized version %d"
                  .formatted(voter.key(), versions.min(), versions.max(), kraftVersion())));
    } else if (!leader.replicas.isCaughtUp(voter.key())) {
      finish(
          refuse(
              ErrorCode.REQUEST_TIMED_OUT,
              "Aborted add voter operation for %s since it is lagging behind"
                  .formatted(voter.key())));
    } else {
      append(node.voters().with(voter));
      change.appended = true;
      if (!request.ackWhenCommitted()) {
        finish(node.ok(Flag.EMPTY));
      }
    }
  }

  private @Nullable RaftResponse remove(ReplicaKey key, Consumer<RaftResponse> responder) {
    if (!isComplete(key)) {
      return refuse(ErrorCode.INVALID_REQUEST, "Remove voter request didn't include a valid voter");
    }
    RaftResponse refusal = checkMayChange("removing");
    if (refusal != null) {
      return refusal;
    }
    if (!node.voters().contains(key) || node.voters().size() == 1) {
      return refuse(
          ErrorCode.VOTER_NOT_FOUND,
          "Cannot remove voter %s from the set of voters %s".formatted(key, keys()));
    }
    Change change = new Change(responder, node.nowMs + node.config.requestTimeoutMs());
    change.appended = true;
    pending = change;
    append(node.voters().without(key.id()));
    return null;
  }

  private RaftResponse update(Voter voter) {
    if (!isComplete(voter.key())
        || !voter.endpoints().containsKey(node.config.listener())
        || !voter.supports(kraftVersion())) {
      return node.error(ErrorCode.INVALID_REQUEST);
    }
    if (!node.voters().contains(voter.key())) {
      return node.error(ErrorCode.VOTER_NOT_FOUND);
    }
    if (kraftVersion() == 0) {
      reported.put(voter.id(), voter);
    } else if (!voter.equals(node.voters().get(voter.id()))) {
      RaftResponse refusal = checkMayChange("updating");
      if (refusal != null) {
        return refusal;
      }
      append(node.voters().with(voter));
    }
    return node.ok(Flag.EMPTY);
  }

  RaftResponse upgrade(int version, boolean validateOnly) {
    if (version == kraftVersion()) {
      return node.ok(Flag.EMPTY);
    }
    String invalid =
        "Invalid upgrade of kraft.version from version %d to %d because "
            .formatted(kraftVersion(), version);
    if (version < kraftVersion()) {
      return refuse(ErrorCode.INVALID_UPDATE_VERSION, invalid + "the new version is a downgrade");
    }
    List<Integer> lacking =
        node.voters().ids().stream()
            .filter(id -> !reported.containsKey(id) || !reported.get(id).supports(version))
            .toList();
    if (!lacking.isEmpty()) {
      return refuse(
          ErrorCode.INVALID_UPDATE_VERSION,
          invalid + "not all of the voters support it. These are down or too old: " + lacking);
    }
    if (!validateOnly) {
      VoterSet voters = new VoterSet(List.copyOf(reported.values()));
      LOG.info("Upgrading kraft.version to {}, which makes the voters dynamic", version);
      leader.append(List.of(), new QuorumMembership(version, voters).toRecords());
    }
    return node.ok(Flag.EMPTY);
  }

  private @Nullable RaftResponse checkMayChange(String verb) {
    if (kraftVersion() == 0) {
      return refuse(
          ErrorCode.UNSUPPORTED_VERSION,
          "Cluster doesn't support " + verb + " voter because the kraft.version feature is 0");
    }
    // Another node may hold an earlier leader's uncommitted change. Its voters and those of a new
    // change could differ by two, and have disjoint majorities. Once a record of this epoch is
    // committed, that node's log can no longer win an election.
    if (!leader.isEstablished()) {
      return refuse(
          ErrorCode.REQUEST_TIMED_OUT,
          "Request timed out waiting for leader to establish HWM and fence previous voter changes");
    }
    // The log is checked as well, because a change stays in it after its request has been answered
    // or has timed out.
    return pending != null || node.isVoterChangePending()
        ? refuse(
            ErrorCode.REQUEST_TIMED_OUT,
            "Request timed out waiting for leader to handle previous voter change request")
        : null;
  }

  long poll() {
    Change change = pending;
    if (change == null) {
      return RaftNode.NEVER;
    }
    if (change.appended && !node.isVoterChangePending()) {
      finish(node.ok(Flag.EMPTY));
    } else if (change.deadlineMs <= node.nowMs) {
      finish(node.error(ErrorCode.REQUEST_TIMED_OUT));
    }
    return pending == null ? RaftNode.NEVER : change.deadlineMs;
  }

  void close() {
    finish(node.error(ErrorCode.NOT_LEADER_OR_FOLLOWER));
  }

  private void append(VoterSet voters) {
    leader.append(List.of(), List.of(QuorumMembership.record(voters)));
    LOG.info("Changed the quorum's voters voters={}", keys());
  }

  private void finish(RaftResponse response) {
    Change change = pending;
    pending = null;
    if (change != null) {
      change.responder.accept(response);
    }
  }

  private RaftResponse refuse(ErrorCode error, String message) {
    return node.response(error, new RaftResponse.Message(message));
  }

  private static boolean isComplete(ReplicaKey key) {
    return key.id() >= 0 && !key.directoryId().isZero();
  }

  private List<ReplicaKey> keys() {
    return node.voters().voters().stream().map(Voter::key).toList();
  }

  private int kraftVersion() {
    return node.log.membership().kraftVersion();
  }
}
