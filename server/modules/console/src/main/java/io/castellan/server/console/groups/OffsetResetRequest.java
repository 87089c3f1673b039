package io.castellan.server.console.groups;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OffsetTimestampParser;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.groups.OffsetReset;
import io.castellan.server.ops.groups.OffsetReset.Target;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request to reset a group's offsets. It selects the partitions and the position to reset them
 * to.
 */
public record OffsetResetRequest(
    @OpenApiDescription(GroupUrlParameters.GROUP_DESCRIPTION) String group,
    @OpenApiDescription(GroupUrlParameters.STORAGE_DESCRIPTION)
        GroupUrlParameters.@Nullable OffsetStorage storage,
    @OpenApiDescription("Without it, the preview has no changes") @Nullable Target to,
    @OpenApiDescription(
            "For TIME: ISO 8601, in UTC unless it has an offset, or milliseconds since 1970")
        @Nullable String time,
    @OpenApiDescription("For OFFSET") @Nullable Long offset,
    @OpenApiDescription("For SHIFT: the number of records to skip; negative to consume again")
        @Nullable Long shiftBy,
    @OpenApiDescription("The default is every partition in which the group has an offset")
        @Nullable String topic,
    @OpenApiDescription("The default is all partitions of the topic") List<Integer> partitions) {

  /** Rejects an incomplete reset request, such as a reset to a time that gives no time. */
  public OffsetResetRequest {
    topic = topic == null || topic.isBlank() ? null : topic.strip();
    if (topic == null && !partitions.isEmpty()) {
      throw OperationException.badRequest("Choose the topic that the partitions belong to.");
    } else if (to == Target.TIME) {
      OffsetTimestampParser.parse(Objects.requireNonNullElse(time, ""));
    } else if (to == Target.OFFSET && (offset == null || offset < 0)) {
      throw OperationException.badRequest("offset is required, and must be 0 or more.");
    } else if (to == Target.SHIFT && shiftBy == null) {
      throw OperationException.badRequest("shiftBy is required.");
    }
  }

  /** Returns the URL parameters that identify the group in the console. */
  public GroupUrlParameters address() {
    return new GroupUrlParameters(group, storage);
  }

  /**
   * Returns the reset time in the format of an HTML datetime-local field, or null if the offsets
   * are not reset to a time.
   */
  public @Nullable String timeFieldValue() {
    return to == Target.TIME
        ? LocalDateTime.ofInstant(Instant.ofEpochMilli(timeMs()), ZoneOffset.UTC).toString()
        : null;
  }

  OffsetReset reset() {
    Target target = Objects.requireNonNull(to);
    return new OffsetReset(
        target,
        switch (target) {
          case EARLIEST, LATEST -> 0;
          case TIME -> timeMs();
          case OFFSET -> Objects.requireNonNull(offset);
          case SHIFT -> Objects.requireNonNull(shiftBy);
        });
  }

  private long timeMs() {
    return OffsetTimestampParser.parse(Objects.requireNonNull(time));
  }
}
