package io.castellan.server.ops.groups;

import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A group's committed offset and lag in one partition. Unknown values are null. */
public record PartitionLag(
    String topic,
    int partition,
    @OpenApiDescription("For a share group, its start offset") @Nullable Long committedOffset,
    @Nullable Long endOffset,
    @OpenApiDescription(
            "In records that the log still holds; all of them without a committed offset")
        @Nullable Long lag,
    @OpenApiDescription("The age of the next unconsumed record") @Nullable Long lagMs,
    @OpenApiDescription("Whether lagMs comes from offset lookups, and not from the record")
        boolean lagEstimated,
    @OpenApiDescription(
            "Whether the committed offset is before the start or after the end of the log")
        boolean outOfRange,
    @OpenApiDescription("The instance or client ids of up to 10 assigned members")
        List<String> consumers) {

  /**
   * Formats the time lag, which is the age of the next unconsumed record. An estimate is prefixed
   * with "≈".
   */
  public String timeLagText() {
    if (lagMs != null && lagMs == 0) {
      return "0 s";
    }
    return (lagEstimated ? "≈ " : "") + NumberAndTimeFormatter.duration(lagMs);
  }
}
