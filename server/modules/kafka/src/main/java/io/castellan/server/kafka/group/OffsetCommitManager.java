package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.CommitPartitionValidator;
import io.castellan.server.kafka.group.common.GroupAppendErrorMapper;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Handles offset commits. A commit takes effect, and can be fetched, once its records are committed
 * to the log. Owned by its shard's lane.
 */
final class OffsetCommitManager {
  /**
   * The maximum total size of the record keys that one offset commit writes. Each key repeats the
   * group id and topic name, so the keys can be far larger than the request.
   */
  private final int maxKeyBytes = KafkaResourceLimits.get().client().maxCopiedBytes();

  private final GroupRegistry groups;
  private final PendingTransactionalOffsets pending;
  private final GroupCoordinatorOptions options;
  private final GroupMetricsListener metrics;

  OffsetCommitManager(
      GroupRegistry groups,
      PendingTransactionalOffsets pending,
      GroupCoordinatorOptions options,
      GroupMetricsListener metrics) {
    this.pending = pending;
    this.groups = groups;
    this.options = options;
    this.metrics = metrics;
  }

  /**
   * Commits offsets.
   *
   * @param callback receives an error code for each offset, in request order
   */
  void commit(
      String groupId,
      CommitOffsetsRequest request,
      Consumer<List<ErrorCode>> callback,
      long nowMs,
      CoordinatorResult out) {
    GroupAndCommittedOffsets existing = groups.get(groupId);
    CommitPartitionValidator validator = validateCommit(existing, request, nowMs);
    GroupAndCommittedOffsets entry =
        existing != null ? existing : groups.getOrCreate(groupId, nowMs);
    long growth = growth(entry, request);
    boolean mayGrow = groups.budget().admitsState(entry, growth);
    List<CoordinatorRecord> records = new ArrayList<>();
    long[] keyBytes = {0};
    List<ErrorCode> errors =
        mapOffsets(
            request,
            offset -> {
              ErrorCode rejection = validator.validate(offset.partition());
              if (rejection != ErrorCode.NONE) {
                return rejection;
              }
              if (tooLarge(offset.committed().metadata())) {
                return ErrorCode.OFFSET_METADATA_TOO_LARGE;
              }
              if (!mayGrow && entry.growth(offset.partition(), offset.committed()) > 0) {
                return ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
              }
              if (keyBytes[0] <= maxKeyBytes) {
                CoordinatorRecord record =
                    OffsetCommitRecordSerde.offsetRecord(
                        groupId, offset.partition(), offset.committed());
                keyBytes[0] += record.key().length;
                records.add(record);
              }
              return ErrorCode.NONE;
            });
    CoordinatorResult.Producer producer = request.producer();
    long pendingBytes = producer == null ? 0 : pendingBytes(records);
    if (keyBytes[0] > maxKeyBytes || !groups.budget().admitsPendingOffsets(pendingBytes)) {
      errors.replaceAll(
          error -> error == ErrorCode.NONE ? ErrorCode.INVALID_COMMIT_OFFSET_SIZE : error);
      records.clear();
    }
    if (records.isEmpty()) {
      if (existing == null) {
        groups.remove(entry);
      }
      out.respond(callback, errors);
      return;
    }
    entry.inFlightCommits.add(request);
    long reservedBytes = mayGrow ? growth : 0;
    reserve(entry, reservedBytes, pendingBytes);
    CoordinatorResult.CommitCallback whenCommitted =
        (error, laterMs, next) -> {
          entry.inFlightCommits.remove(request);
          ErrorCode appendError = GroupAppendErrorMapper.forOffsetCommit(error);
          for (int i = 0; i < errors.size(); i++) {
            if (errors.get(i) != ErrorCode.NONE) {
              continue;
            }
            errors.set(i, appendError);
            // Apply only non-transactional offsets here. Transactional offsets are applied later,
            // when their transaction commits.
            if (appendError == ErrorCode.NONE && producer == null) {
              CommitOffsetsRequest.Offset offset = request.offsets().get(i);
              // If the group was deleted during the append, recreate it, because the log now holds
              // these offsets.
              GroupAndCommittedOffsets current = groups.getOrCreate(groupId, laterMs);
              current.putOffset(offset.partition(), offset.committed());
              if (current != entry) {
                groups.count(current);
              }
            }
          }
          reserve(entry, -reservedBytes, -pendingBytes);
          if (appendError == ErrorCode.NONE) {
            metrics.onOffsetsCommitted(records.size());
          }
          next.respond(callback, errors);
        };
    out.append(records, producer, whenCommitted);
  }

  private static long growth(GroupAndCommittedOffsets entry, CommitOffsetsRequest request) {
    long bytes = 0;
    for (CommitOffsetsRequest.Offset offset : request.offsets()) {
      bytes += entry.growth(offset.partition(), offset.committed());
    }
    return bytes;
  }

  private static long pendingBytes(List<CoordinatorRecord> records) {
    return records.stream()
        .mapToLong(record -> CoordinatorRecord.pendingBytes(record.key().length, record.value()))
        .sum();
  }

  /**
   * Counts a commit while it is in flight, so that concurrent commits cannot share the same room.
   */
  private void reserve(GroupAndCommittedOffsets entry, long offsetBytes, long pendingBytes) {
    entry.reserve(offsetBytes);
    groups.count(entry);
    pending.reserve(pendingBytes);
    groups.budget().setPendingOffsets(pending.heapBytes());
  }

  private CommitPartitionValidator validateCommit(
      @Nullable GroupAndCommittedOffsets entry, CommitOffsetsRequest request, long nowMs) {
    OffsetCommitterIdentity committer = request.committer();
    if (committer.inTransaction()
        && committer.generation() < 0
        && committer.memberId().isEmpty()
        && committer.instanceId() == null) {
      // Producers older than KIP-447 send no member information, so they cannot be validated.
      return CommitPartitionValidator.all(ErrorCode.NONE);
    }
    if (entry != null) {
      return entry.group.validateOffsetCommit(committer, nowMs);
    }
    if (committer.generation() < 0) {
      return CommitPartitionValidator.all(ErrorCode.NONE);
    }
    return CommitPartitionValidator.all(missingGroupError(committer));
  }

  private ErrorCode missingGroupError(OffsetCommitterIdentity committer) {
    if (committer.supportsEpochErrors() && (options.kraft() || committer.inTransaction())) {
      return ErrorCode.GROUP_ID_NOT_FOUND;
    }
    return committer.inTransaction() && !options.kraft()
        ? ErrorCode.UNKNOWN_MEMBER_ID
        : ErrorCode.ILLEGAL_GENERATION;
  }

  private boolean tooLarge(String metadata) {
    return metadata.length() > options.maxOffsetMetadataBytes()
        || metadata.getBytes(StandardCharsets.UTF_8).length > options.maxOffsetMetadataBytes();
  }

  private static List<ErrorCode> mapOffsets(
      CommitOffsetsRequest request, Function<CommitOffsetsRequest.Offset, ErrorCode> validator) {
    ErrorCode[] codes = new ErrorCode[request.offsets().size()];
    for (int i = 0; i < codes.length; i++) {
      codes[i] = validator.apply(request.offsets().get(i));
    }
    return Arrays.asList(codes);
  }
}
