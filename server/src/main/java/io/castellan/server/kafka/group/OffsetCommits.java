package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.group.base.AppendErrors;
import io.castellan.server.kafka.group.base.CommitCheck;
import io.castellan.server.kafka.group.base.Committer;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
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
final class OffsetCommits {
  /**
   * Limit on the total key size of one commit. Each key repeats the group id and topic, so the keys
   * can be far larger than the request.
   */
  private final int maxKeyBytes = RequestLimits.get().client().maxCopiedBytes();

  private final GroupTable groups;
  private final GroupSettings settings;
  private final GroupEvents events;

  OffsetCommits(GroupTable groups, GroupSettings settings, GroupEvents events) {
    this.groups = groups;
    this.settings = settings;
    this.events = events;
  }

  /**
   * Commits offsets.
   *
   * @param answer receives an error code for each offset, in request order
   */
  void commit(
      String groupId,
      CommitRequest request,
      Consumer<List<ErrorCode>> answer,
      long nowMs,
      Effects out) {
    CommitCheck check = checkCommit(groups.get(groupId), request, nowMs);
    List<CoordinatorRecord> records = new ArrayList<>();
    long[] keyBytes = {0};
    List<ErrorCode> checked =
        each(
            request,
            offset -> {
              ErrorCode refusal = check.of(offset.partition());
              if (refusal != ErrorCode.NONE) {
                return refusal;
              }
              if (tooLarge(offset.committed().metadata())) {
                return ErrorCode.OFFSET_METADATA_TOO_LARGE;
              }
              if (keyBytes[0] <= maxKeyBytes) {
                CoordinatorRecord record =
                    OffsetRecords.offset(groupId, offset.partition(), offset.committed());
                keyBytes[0] += record.key().length;
                records.add(record);
              }
              return ErrorCode.NONE;
            });
    if (keyBytes[0] > maxKeyBytes) {
      checked.replaceAll(
          error -> error == ErrorCode.NONE ? ErrorCode.INVALID_COMMIT_OFFSET_SIZE : error);
      records.clear();
    }
    if (records.isEmpty()) {
      out.answer(answer, checked);
      return;
    }
    GroupEntry entry = groups.getOrCreate(groupId, nowMs);
    entry.committing.add(request);
    Effects.Producer producer = request.producer();
    Effects.Committed whenCommitted =
        (error, laterMs, next) -> {
          entry.committing.remove(request);
          ErrorCode appendError = AppendErrors.ofCommit(error);
          for (int i = 0; i < checked.size(); i++) {
            if (checked.get(i) != ErrorCode.NONE) {
              continue;
            }
            checked.set(i, appendError);
            // Transactional offsets are applied by replay when the transaction commits.
            if (appendError == ErrorCode.NONE && producer == null) {
              CommitRequest.Offset offset = request.offsets().get(i);
              // Recreate the group if it was deleted during the append, because the log has the
              // offsets.
              groups
                  .getOrCreate(groupId, laterMs)
                  .offsets
                  .put(offset.partition(), offset.committed());
            }
          }
          if (appendError == ErrorCode.NONE) {
            events.onCommitted(records.size());
          }
          next.answer(answer, checked);
        };
    out.append(records, producer, whenCommitted);
  }

  private static CommitCheck checkCommit(
      @Nullable GroupEntry entry, CommitRequest request, long nowMs) {
    Committer by = request.by();
    if (by.inTransaction()
        && by.generation() < 0
        && by.memberId().isEmpty()
        && by.instanceId() == null) {
      // Producers older than KIP-447 send no member information, so they cannot be validated.
      return CommitCheck.all(ErrorCode.NONE);
    }
    if (entry != null) {
      return entry.group.checkCommit(by, nowMs);
    }
    if (by.generation() < 0) {
      return CommitCheck.all(ErrorCode.NONE);
    }
    if (!by.inTransaction()) {
      return CommitCheck.all(ErrorCode.ILLEGAL_GENERATION);
    }
    return CommitCheck.all(
        by.knowsEpochs() ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.UNKNOWN_MEMBER_ID);
  }

  private boolean tooLarge(String metadata) {
    return metadata.length() > settings.maxOffsetMetadataBytes()
        || metadata.getBytes(StandardCharsets.UTF_8).length > settings.maxOffsetMetadataBytes();
  }

  private static List<ErrorCode> each(
      CommitRequest request, Function<CommitRequest.Offset, ErrorCode> code) {
    ErrorCode[] codes = new ErrorCode[request.offsets().size()];
    for (int i = 0; i < codes.length; i++) {
      codes[i] = code.apply(request.offsets().get(i));
    }
    return Arrays.asList(codes);
  }
}
