package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.LeaderChangeMessage;
import io.castellan.kafka.protocol.record.RaftControlRecord;
import io.castellan.server.kafka.raft.core.RaftRequest.Fetch;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * This node's work for the one epoch that it leads: appends, fetches and the high watermark.
 *
 * <p>A leader only appends to its log. Each election creates a new instance, so no acknowledgement
 * from an earlier epoch is ever counted.
 */
final class RaftLeader {
  /** Bounds the memory of a response, which still holds at least one batch. */
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  /** A fetch at the end of the log, which waits for records or a new high watermark. */
  private record HeldFetch(
      Fetch request,
      ReplicaProgress.Replica replica,
      Consumer<RaftResponse> responder,
      long deadlineMs) {}

  final ReplicaProgress replicas;
  final VoterChanges voterChanges;
  private final RaftNode node;
  private final long epochStartOffset;
  private final List<HeldFetch> held = new ArrayList<>();

  /** The high watermark, which never falls, or -1 until this epoch's first batch is committed. */
  private long highWatermark = -1;

  private long announceMs;

  RaftLeader(RaftNode node) {
    this.node = node;
    this.epochStartOffset = node.log.end().offset();
    this.replicas = new ReplicaProgress(node);
    this.voterChanges = new VoterChanges(node, this);
  }

  /** Appends the epoch's first batch, whose commit also commits everything before it. */
  void begin(List<Integer> grantingVoters) {
    List<RaftControlRecord> records = new ArrayList<>();
    records.add(
        new LeaderChangeMessage(
            (short) 0,
            node.id(),
            messageVoters(node.voters().ids()),
            messageVoters(grantingVoters)));
    QuorumMembership membership = node.log.membership();
    if (membership.voters().size() > 0) {
      VoterSet voters = node.isVoter() ? node.voters().with(node.config.asVoter()) : node.voters();
      // The voters that this node was formatted with are in no other node's log yet.
      if (node.log.membershipOffset() == 0 || !voters.equals(membership.voters())) {
        records.addAll(new QuorumMembership(membership.kraftVersion(), voters).toRecords());
      }
    }
    append(List.of(), records);
  }

  private static List<LeaderChangeMessage.Voter> messageVoters(List<Integer> ids) {
    return ids.stream().map(id -> new LeaderChangeMessage.Voter(id, Uuid.ZERO)).toList();
  }

  boolean isEstablished() {
    return highWatermark >= 0;
  }

  /** Appends a batch of values or of control records, and returns its last offset. */
  long append(List<byte[]> values, List<RaftControlRecord> controls) {
    RaftBatch batch =
        new RaftBatch(
            node.log.end().offset(), node.epoch(), node.wallClockMs.getAsLong(), values, controls);
    node.storage.append(batch.encode());
    node.log.append(batch.epoch(), batch.endOffset(), controls);
    if (!controls.isEmpty()) {
      // New voters count from the append on, so their majority commits the change itself (KIP-853).
      replicas.onVotersChanged();
    }
    return batch.lastOffset();
  }

  void handle(RaftRequest request, Consumer<RaftResponse> responder) {
    switch (request) {
      case Fetch fetch -> onFetch(fetch, responder);
      case RaftRequest.FetchSnapshot fetch -> responder.accept(onFetchSnapshot(fetch));
      case RaftRequest.Describe _ -> responder.accept(node.ok(replicas.describe(highWatermark)));
      default -> voterChanges.handle(request, responder);
    }
  }

  private void onFetch(Fetch fetch, Consumer<RaftResponse> responder) {
    OffsetAndEpoch theirs = fetch.logEnd();
    if (fetch.maxWaitMs() < 0
        || theirs.offset() < 0
        || theirs.epoch() < 0
        || theirs.epoch() > fetch.epoch()) {
      responder.accept(node.error(ErrorCode.INVALID_REQUEST));
      return;
    }
    ReplicaProgress.Replica replica = replicas.onContact(fetch.replica());
    // The log matching check (Raft §5.3), which KIP-595 moves to the leader. If this log has the
    // fetcher's last epoch at least up to its end offset, the fetcher's log is a prefix of this
    // one. Only such a fetch is an acknowledgement.
    OffsetAndEpoch ours = node.log.endOf(theirs.epoch());
    if (needsSnapshot(theirs)) {
      replica.withdraw();
      responder.accept(node.ok(new RaftResponse.Snapshot(node.log.snapshot())));
    } else if (theirs.offset() > 0
        && (ours.epoch() != theirs.epoch() || ours.offset() < theirs.offset())) {
      replica.withdraw();
      responder.accept(node.ok(new RaftResponse.Diverging(ours)));
    } else {
      replica.acknowledge(theirs.offset(), node.log.end().offset(), node.nowMs);
      long waitMs = Math.min(fetch.maxWaitMs(), node.config.fetchTimeoutMs());
      held.add(new HeldFetch(fetch, replica, responder, node.nowMs + waitMs));
    }
  }

  private boolean needsSnapshot(OffsetAndEpoch theirs) {
    OffsetAndEpoch start = node.log.start();
    if (theirs.offset() == 0) {
      // A snapshot is shorter than the log that it replaces.
      return node.log.snapshot().offset() > 0;
    }
    return theirs.offset() < start.offset()
        || theirs.epoch() < start.epoch()
        || (theirs.offset() == start.offset() && theirs.epoch() != start.epoch());
  }

  private RaftResponse onFetchSnapshot(RaftRequest.FetchSnapshot fetch) {
    long size = fetch.snapshot().offset() <= 0 ? -1 : node.storage.snapshotSize(fetch.snapshot());
    if (size < 0) {
      return node.error(ErrorCode.SNAPSHOT_NOT_FOUND);
    }
    if (fetch.position() < 0 || fetch.position() >= size) {
      return node.error(ErrorCode.POSITION_OUT_OF_RANGE);
    }
    replicas.onContact(fetch.replica());
    int bytes = (int) Math.min(size - fetch.position(), responseBytes(fetch.maxBytes()));
    return node.ok(
        new RaftResponse.Chunk(
            fetch.snapshot(),
            size,
            fetch.position(),
            node.storage.readSnapshot(fetch.snapshot(), fetch.position(), bytes)));
  }

  private static int responseBytes(int maxBytes) {
    return Math.max(1, Math.min(maxBytes, MAX_RESPONSE_BYTES));
  }

  long poll() {
    // The followers get the new records first, so that their fsyncs overlap this node's. That is
    // safe because this node counts its own log towards the majority only after the flush.
    release(false);
    node.storage.flush();
    long agreed = replicas.majorityOffset();
    // A record of an earlier epoch can be overwritten even when a majority has it, because a log
    // that ends in a later epoch may still win an election. So the high watermark moves only when
    // the majority also has a record of this epoch (Raft §5.4.2).
    if (agreed > Math.max(epochStartOffset, highWatermark)) {
      highWatermark = agreed;
      node.commit(agreed);
    }
    long nextMs = Math.min(release(true), Math.min(voterChanges.poll(), announce()));
    // Followers pull, so a leader that is cut off may never hear of its successor. It resigns to
    // send its clients elsewhere. Safety does not depend on this timer: it cannot commit alone.
    long quorumMs = replicas.quorumDeadlineMs();
    if (quorumMs <= node.nowMs) {
      node.resign("most voters have not fetched for 1.5 times controller.quorum.fetch.timeout.ms");
    } else if (!node.isVoter() && isEstablished() && !node.isVoterChangePending()) {
      // A leader that removes itself leads until the removal is committed (Raft §6).
      node.resign("it is no longer a voter");
    }
    return node.isLeader() ? Math.min(nextMs, quorumMs) : RaftNode.NEVER;
  }

  /**
   * Answers the held fetches that have records to get, and returns the next one's deadline.
   *
   * @param orNews whether to answer also those that have expired or lack the high watermark
   */
  private long release(boolean orNews) {
    long endOffset = node.log.end().offset();
    long nextMs = RaftNode.NEVER;
    List<HeldFetch> waiting = List.copyOf(held);
    held.clear();
    for (HeldFetch fetch : waiting) {
      long reported = fetch.request.highWatermark();
      long known = reported == Long.MAX_VALUE ? fetch.replica.sentHighWatermark : reported;
      if (fetch.request.logEnd().offset() < endOffset
          || (orNews && (known < highWatermark || fetch.deadlineMs <= node.nowMs))) {
        respond(fetch, endOffset);
      } else {
        held.add(fetch);
        nextMs = Math.min(nextMs, fetch.deadlineMs);
      }
    }
    return nextMs;
  }

  private void respond(HeldFetch fetch, long endOffset) {
    long offset = fetch.request.logEnd().offset();
    if (offset < node.log.start().offset()) {
      // Retention has overtaken the fetch since it arrived.
      fetch.responder.accept(node.ok(new RaftResponse.Snapshot(node.log.snapshot())));
      return;
    }
    ByteBuf batches =
        offset == endOffset
            ? Unpooled.EMPTY_BUFFER
            : node.storage.read(offset, responseBytes(fetch.request.maxBytes()));
    fetch.replica.sentHighWatermark = highWatermark;
    fetch.responder.accept(
        node.ok(new RaftResponse.Batches(batches, highWatermark, node.log.start().offset())));
  }

  /** Sends BeginQuorumEpoch to the voters that do not fetch, which may know of no leader. */
  private long announce() {
    if (node.voters().isOnly(node.config.self())) {
      return RaftNode.NEVER;
    }
    if (announceMs <= node.nowMs) {
      int intervalMs = node.config.announceMs();
      List<Voter> silent = replicas.silentVoters(intervalMs);
      // The first call must not be a whole interval late, or it would miss a FoundingGuard.
      announceMs = (silent.isEmpty() ? replicas.oldestContactMs() : node.nowMs) + intervalMs;
      for (Voter voter : silent) {
        node.send(
            voter,
            new RaftRequest.BeginEpoch(node.leader(), node.leaderEndpoints(), voter.key()),
            response -> {});
      }
    }
    return announceMs;
  }

  List<ReplicaKey> successors() {
    return replicas.successors();
  }

  int observerCount() {
    return replicas.observerCount();
  }

  /** Fails what is waiting, after the node has stopped leading. */
  void close() {
    held.forEach(fetch ->
        fetch.responder.accept(
            node.error(
                fetch.request.epoch() < node.epoch()
                    ? ErrorCode.FENCED_LEADER_EPOCH
                    : ErrorCode.NOT_LEADER_OR_FOLLOWER)));
    held.clear();
    voterChanges.close();
  }
}
