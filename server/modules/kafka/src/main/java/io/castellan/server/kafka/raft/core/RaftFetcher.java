package io.castellan.server.kafka.raft.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LeaderChangeMessage;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.raft.core.RaftResponse.Flag;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the leader's log, one request at a time. While the leader is unknown or unreachable it
 * asks the other nodes in turn, whose errors name the leader.
 */
final class RaftFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(RaftFetcher.class);
  private static final int MAX_BYTES = 8 << 20;

  /** After this many failures the pause doubles, so that a failover is still noticed quickly. */
  private static final int FAILURES_PER_DOUBLING = 16;

  private static final int MAX_DOUBLINGS = 4;

  /** A request. With an {@code expected} batch, it only checks that the leader has the same one. */
  private record Attempt(
      RaftRequest request, boolean toLeader, long sentMs, @Nullable RecordBatch expected) {}

  private final RaftNode node;
  private final QuorumConfig config;
  private final VoterUpdater updater;
  private @Nullable Attempt inFlight;
  private long retryMs;
  private long leaderRetryMs;
  private int failures;
  private int nextPeer;
  private boolean warned;
  private @Nullable OffsetAndEpoch snapshot;
  private long snapshotPosition;

  /** Whether the leader's log has been compared with this one since the last failure. */
  private boolean compared;

  /** The first of the committed batches that this leader lacks and that may be dropped, or -1. */
  private long dropFrom = -1;

  Predicate<List<byte[]>> mayDrop = values -> false;

  RaftFetcher(RaftNode node) {
    this.node = node;
    this.config = node.config;
    this.updater = new VoterUpdater(node);
    // Spreads the nodes' first questions over the voters.
    this.nextPeer = config.self().id();
  }

  /** Starts afresh for a new epoch or leader. The response in flight is ignored. */
  void reset() {
    inFlight = null;
    snapshot = null;
    retryMs = 0;
    leaderRetryMs = 0;
    failures = 0;
    dropFrom = -1;
    compared = false;
    updater.reset();
  }

  long poll() {
    if (inFlight != null || node.elector.isCandidate()) {
      return RaftNode.NEVER;
    }
    if (node.nowMs < retryMs) {
      return retryMs;
    }
    HostPort leader = node.leaderAddress();
    HostPort target = leader != null && node.nowMs >= leaderRetryMs ? leader : nextPeer(leader);
    if (target != null) {
      RecordBatch expected = compared || leader == null ? null : lastCommitted();
      Attempt attempt =
          new Attempt(
              expected == null ? request() : requestFor(expected),
              target.equals(leader),
              node.nowMs,
              expected);
      inFlight = attempt;
      node.send(target, attempt.request, response -> onResponse(attempt, response));
    }
    return RaftNode.NEVER;
  }

  private @Nullable HostPort nextPeer(@Nullable HostPort leader) {
    List<HostPort> peers = node.peerAddresses().stream().filter(p -> !p.equals(leader)).toList();
    return peers.isEmpty() ? leader : peers.get(Math.floorMod(nextPeer++, peers.size()));
  }

  private long committedOffset() {
    return Math.max(node.committedOffset(), node.log.committedBefore());
  }

  private @Nullable RecordBatch lastCommitted() {
    return committedOffset() > node.log.start().offset()
        ? firstBatch(node.storage.read((dropFrom < 0 ? committedOffset() : dropFrom) - 1, 1))
        : null;
  }

  private static @Nullable RecordBatch firstBatch(ByteBuf bytes) {
    Records records = new Records().wrap(bytes);
    try {
      if (!records.next() || records.magic() != RecordBatch.MAGIC) {
        return null;
      }
      records.ensureValid();
      return records.batch();
    } catch (InvalidRecordException e) {
      return null;
    }
  }

  private RaftRequest requestFor(RecordBatch batch) {
    return new RaftRequest.Fetch(
        node.epoch(),
        RejoinGuard.ANONYMOUS,
        new OffsetAndEpoch(batch.baseOffset(), batch.partitionLeaderEpoch()),
        Long.MAX_VALUE,
        0,
        batch.sizeInBytes());
  }

  /**
   * Stops this node if the leader does not have the last batch that this node knows to be
   * committed.
   *
   * <p>Raft assumes that two logs with the same epoch at an offset are equal up to it (§5.3). That
   * fails if most controllers were restored or formatted again, because they use their epochs a
   * second time. So the batch's checksum is compared too. A leader whose log ends before the batch
   * is refused now, because by the next fetch it could have written other records there.
   *
   * <p>Volumes whose snapshots were taken seconds apart differ in this way too. So the comparison
   * goes back over the batches that {@link #mayDrop}, and truncates them only once an earlier one
   * matches.
   */
  private void compare(RecordBatch expected, RaftResponse.Body body) {
    RecordBatch theirs =
        body instanceof RaftResponse.Batches batches ? firstBatch(batches.bytes()) : null;
    boolean isMissing =
        body instanceof RaftResponse.Diverging
            || (body instanceof RaftResponse.Batches none
                && !none.bytes().isReadable()
                && none.highWatermark() <= expected.baseOffset());
    if (isMissing || (theirs != null && theirs.crc() != expected.crc())) {
      // The stored commit offset may lag, so the batches above it are examined too.
      if (!isExpendable(expected.baseOffset(), dropFrom < 0 ? node.log.end().offset() : dropFrom)) {
        requireUncommitted(expected.baseOffset());
      }
      dropFrom = expected.baseOffset();
      compared = false;
    } else if (dropFrom >= 0) {
      if (theirs == null) {
        requireUncommitted(dropFrom);
      }
      LOG.warn(
          "The quorum's leader has an older metadata log, as after a restore. Dropping this node's later records, which change no topic, config or ACL fromOffset={} logEndOffset={}",
          dropFrom,
          node.log.end().offset());
      node.storage.truncate(dropFrom);
      node.log.truncate(dropFrom);
      node.log.setCommittedBefore(dropFrom);
      dropFrom = -1;
    }
  }

  private boolean isExpendable(long fromOffset, long endOffset) {
    for (long offset = fromOffset; offset < endOffset; ) {
      RecordBatch batch = firstBatch(node.storage.read(offset, 1));
      if (batch == null || !isExpendable(batch)) {
        return false;
      }
      offset = batch.nextOffset();
    }
    return true;
  }

  private boolean isExpendable(RecordBatch batch) {
    RaftBatch decoded = RaftBatch.decode(batch);
    // Neither a snapshot nor what the listener has can be undone.
    return batch.baseOffset() >= node.committedOffset()
        && batch.baseOffset() > node.log.start().offset()
        && decoded.controls().stream().allMatch(LeaderChangeMessage.class::isInstance)
        && mayDrop.test(decoded.values());
  }

  private RaftRequest request() {
    ReplicaKey key = node.rejoin.fetchKey();
    if (snapshot != null) {
      return new RaftRequest.FetchSnapshot(
          node.epoch(), key, snapshot, snapshotPosition, MAX_BYTES);
    }
    // A rejoining node does not let the leader hold its fetch, so that it can vote sooner.
    long known =
        node.rejoin.isActive() && !key.equals(RejoinGuard.ANONYMOUS) ? -1 : node.highWatermark();
    return new RaftRequest.Fetch(
        node.epoch(), key, node.log.end(), known, config.fetchWaitMs(), MAX_BYTES);
  }

  @SuppressWarnings("ReferenceEquality") // An equal attempt may have replaced it.
  private void onResponse(Attempt attempt, RaftResponse response) {
    if (attempt != inFlight) {
      return;
    }
    inFlight = null;
    // Only the leader of the current epoch may change this log. The log is as the request described
    // it, because only one request is in flight and a change of leader abandons it.
    if (response.isOk() && response.leader().equals(node.leader())) {
      node.elector.onFetched();
      compared = true;
      if (attempt.expected != null) {
        compare(attempt.expected, response.body());
      } else if (apply(attempt.request, response.body())) {
        failures = 0;
        leaderRetryMs = 0;
      } else {
        retryMs = node.nowMs + config.fetchWaitMs();
      }
      return;
    }
    dropFrom = -1;
    compared = false;
    ErrorCode error = response.error();
    if (error == ErrorCode.UNKNOWN_LEADER_EPOCH
        && response.leader().hasLeader()
        && response.leader().epoch() < node.log.end().epoch()
        && failures >= FAILURES_PER_DOUBLING
        && !warned) {
      warned = true;
      LOG.warn(
          "The quorum's leader, node {}, is in epoch {}, but this node has records of epoch {}. If that lasts, {}",
          response.leader().leaderId(),
          response.leader().epoch(),
          node.log.end().epoch(),
          lossRemedy());
    }
    if (error == ErrorCode.SNAPSHOT_NOT_FOUND || error == ErrorCode.POSITION_OUT_OF_RANGE) {
      snapshot = null;
    }
    boolean resigned =
        error == ErrorCode.NOT_LEADER_OR_FOLLOWER && response.leader().epoch() == node.epoch();
    if (attempt.toLeader && resigned) {
      node.elector.onLeaderResigned();
    } else if (attempt.toLeader
        && response.body() == Flag.CONNECTION_REFUSED
        && config.earlyFailover()) {
      node.elector.onLeaderRefused();
    }
    long elapsedMs = node.nowMs - attempt.sentMs;
    if (failures++ == 0 && attempt.toLeader && elapsedMs < config.fetchTimeoutMs()) {
      // The connection broke. A new one shows at once whether the process is gone.
      return;
    }
    long firstMs = config.retryBackoffMs();
    var backoff = new RetryBackoff(firstMs, firstMs << MAX_DOUBLINGS);
    long pauseMs = backoff.delayMs(1 + failures / FAILURES_PER_DOUBLING);
    retryMs = node.nowMs + pauseMs;
    if (attempt.toLeader) {
      // Ask the others for at least as long as the leader has just kept this node waiting.
      // Time beyond the timeouts for connecting and fetching was this node's own pause.
      long maxWaitMs = 2L * config.requestTimeoutMs() + config.fetchWaitMs();
      leaderRetryMs = retryMs + pauseMs + Math.min(elapsedMs, maxWaitMs);
    }
  }

  /** Returns false if the leader sent something unusable. */
  private boolean apply(RaftRequest request, RaftResponse.Body body) {
    if (body instanceof RaftResponse.Diverging diverging) {
      truncate(diverging.end());
    } else if (body instanceof RaftResponse.Snapshot named) {
      LOG.info(
          "Fetching a snapshot, because the leader's log starts after this node's"
              + " snapshotOffset={} logEndOffset={}",
          named.end().offset(),
          node.log.end().offset());
      snapshot = named.end();
      snapshotPosition = 0;
    } else if (body instanceof RaftResponse.Chunk chunk) {
      return store(chunk);
    } else if (body instanceof RaftResponse.Batches batches
        && request instanceof RaftRequest.Fetch fetch) {
      boolean valid = append(batches.bytes());
      // The leader sends batches only if this log is a prefix of its own. Only then does its high
      // watermark apply to the local records, so no other kind of response advances it.
      node.commit(batches.highWatermark());
      if (batches.highWatermark() >= 0 && node.committedOffset() >= batches.highWatermark()) {
        if (node.rejoin.isActive()) {
          node.storage.flush();
          node.rejoin.onCaughtUp(fetch.replica());
        }
        updater.onCaughtUp();
      }
      return valid;
    }
    return true;
  }

  /**
   * Removes the tail that the leader does not have (KIP-595). If this log lacks the epoch that the
   * leader named, it is cut to the end of its own previous epoch, which may still diverge. The next
   * fetch is checked again, and nothing is acknowledged until one matches.
   */
  private void truncate(OffsetAndEpoch leaderEnd) {
    OffsetAndEpoch localEnd = node.log.endOf(leaderEnd.epoch());
    long offset =
        localEnd.epoch() < leaderEnd.epoch()
            ? localEnd.offset()
            : Math.min(localEnd.offset(), leaderEnd.offset());
    requireUncommitted(localEnd.epoch() > leaderEnd.epoch() ? -1 : offset);
    LOG.info(
        "Truncating the metadata log where it diverges from the leader's offset={} logEndOffset={}",
        offset,
        node.log.end().offset());
    node.storage.truncate(offset);
    node.log.truncate(offset);
  }

  /**
   * Refuses to drop committed records. Every leader has them (Raft §5.4.3) unless other voters have
   * lost data, in which case this node may hold the last copy.
   */
  private void requireUncommitted(long offset) {
    if (offset < committedOffset()) {
      throw new QuorumException(
          "The quorum's leader, node "
              + node.leader().leaderId()
              + ", lacks records that were committed below offset "
              + committedOffset()
              + ", so "
              + lossRemedy());
    }
  }

  private String lossRemedy() {
    return Fault.METADATA_LOG_AHEAD.text(node.storage.recordConflict());
  }

  private boolean append(ByteBuf bytes) {
    Records records = new Records().wrap(bytes);
    int validBytes = 0;
    String problem = null;
    try {
      while (problem == null && records.next()) {
        records.ensureValid();
        OffsetAndEpoch end = node.log.end();
        RecordBatch batch = records.batch();
        int epoch = batch.partitionLeaderEpoch();
        // LogState needs offsets without gaps and epochs that never fall. A batch's checksum covers
        // neither its base offset nor its epoch.
        if (records.magic() != RecordBatch.MAGIC
            || batch.baseOffset() != end.offset()
            || batch.nextOffset() <= end.offset()
            || epoch < end.epoch()
            || epoch > node.epoch()) {
          problem = "it does not continue the log: " + batch;
        } else {
          node.log.append(
              epoch,
              batch.nextOffset(),
              batch.isControl() ? RaftBatch.decode(batch).controls() : List.of());
          validBytes += batch.sizeInBytes();
        }
      }
    } catch (InvalidRecordException e) {
      problem = e.getMessage();
    }
    if (validBytes > 0) {
      node.storage.append(bytes.slice(bytes.readerIndex(), validBytes));
    }
    if (problem != null) {
      LOG.warn(
          "The quorum's leader sent a damaged batch; fetching it again. If this repeats, restart"
              + " the leader, which checks its log leader={} offset={} problem=\"{}\"",
          node.leader().leaderId(),
          node.log.end().offset(),
          problem);
    }
    return problem == null;
  }

  private boolean store(RaftResponse.Chunk chunk) {
    OffsetAndEpoch end = chunk.snapshot();
    if (!end.equals(snapshot)
        || chunk.position() != snapshotPosition
        || !chunk.bytes().isReadable()) {
      snapshot = null;
      return false;
    }
    requireUncommitted(end.offset());
    snapshotPosition += chunk.bytes().readableBytes();
    node.storage.writeSnapshot(end, chunk.position(), chunk.bytes());
    if (snapshotPosition < chunk.size()) {
      return true;
    }
    snapshot = null;
    QuorumMembership membership = node.storage.installSnapshot(end);
    if (membership != null) {
      node.onSnapshotInstalled(end, membership);
    }
    return membership != null;
  }
}
