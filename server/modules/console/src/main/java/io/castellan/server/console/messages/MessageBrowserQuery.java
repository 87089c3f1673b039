package io.castellan.server.console.messages;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OffsetTimestampParser;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.records.KeyValueDisplayFormat;
import io.castellan.server.ops.records.RecordFilter;
import io.castellan.server.ops.records.RecordFormats;
import io.castellan.server.ops.records.WorkTimer;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a console request that reads records from a topic: the start position, filters
 * and paging.
 */
public record MessageBrowserQuery(
    String topic,
    @OpenApiDescription("The default is all partitions") @Nullable Integer partition,
    @OpenApiDescription(
            "The default is OFFSET or TIME if that parameter is given, and otherwise NEWEST")
        @Nullable Start from,
    @Nullable Long offset,
    @OpenApiDescription("ISO 8601, in UTC unless it has an offset, or milliseconds since the epoch")
        @Nullable String time,
    @OpenApiDescription("Where reading ends, in the format of time; the end is included")
        @Nullable String until,
    @OpenApiDescription("A substring of the key") @Nullable String key,
    @OpenApiDescription("A substring of the value") @Nullable String value,
    @OpenApiDescription("A substring of a header, written as name=value") @Nullable String header,
    @OpenApiDescription("The whole key, as keyView shows it") @Nullable String exactKey,
    @OpenApiDescription("Look for exactKey everywhere, even if its partition is known")
        boolean allPartitions,
    @OpenApiDescription("An RE2 regular expression to find in the key or the value")
        @Nullable String regex,
    @OpenApiDescription("A CEL condition on key, value, headers, partition, offset and timestamp")
        @Nullable String where,
    @OpenApiDescription("Include the records of aborted and open transactions") boolean uncommitted,
    @Nullable KeyValueDisplayFormat view,
    @OpenApiDescription("The default is view, or AUTO if that is a number or UUID")
        @Nullable KeyValueDisplayFormat keyView,
    @OpenApiDescription("Export decoded keys and values, and not the stored bytes") boolean decode,
    @OpenApiDescription("The maximum number of records in the response") @Nullable Integer limit,
    @OpenApiDescription("From the previous response; repeat the other parameters with it")
        @Nullable String cursor) {

  private static final int MAX_FILTER_CHARS = 200;
  private static final int MAX_EXPRESSION_CHARS = 500;

  /** The position in a topic at which the console starts reading records. */
  public enum Start {
    /** Starts at the end of each partition and reads backward. */
    NEWEST,
    OLDEST,
    OFFSET,
    TIME,
    /**
     * Starts at the newest records, like {@link #NEWEST}, but then follows the topic: each later
     * page holds newly produced records.
     */
    LIVE
  }

  /** Rejects invalid query parameters, such as a negative offset. */
  public MessageBrowserQuery {
    if (from == Start.OFFSET && offset == null) {
      throw OperationException.badRequest("offset is required to read from an offset.");
    }
    if (from == Start.TIME && time == null) {
      throw OperationException.badRequest("time is required to read from a time.");
    }
    if (offset != null && offset < 0) {
      throw OperationException.badRequest("offset must not be negative.");
    }
    if (time != null) {
      OffsetTimestampParser.parse(time);
    }
    if (until != null) {
      OffsetTimestampParser.parse("until", until);
    }
    if (Stream.of(exactKey, where)
        .anyMatch(text -> text != null && text.length() > MAX_EXPRESSION_CHARS)) {
      throw OperationException.badRequest(
          "An expression or an exact key has at most " + MAX_EXPRESSION_CHARS + " characters.");
    }
    if (Stream.of(key, value, header, regex)
        .anyMatch(text -> text != null && text.length() > MAX_FILTER_CHARS)) {
      throw OperationException.badRequest(
          "A filter has at most " + MAX_FILTER_CHARS + " characters.");
    }
  }

  /**
   * Returns the position in the topic at which reading starts. The default is the newest records.
   */
  public Start start() {
    if (from != null) {
      return from;
    }
    return offset != null ? Start.OFFSET : time != null ? Start.TIME : Start.NEWEST;
  }

  /** Returns whether the query filters records by key, value or header. */
  public boolean hasFilter() {
    return Stream.of(key, value, header, exactKey, regex, where).anyMatch(Objects::nonNull);
  }

  /** Returns whether the query uses a field that the form hides at first. */
  public boolean hasAdvancedFilter() {
    return Stream.of(exactKey, regex, where, until).anyMatch(Objects::nonNull);
  }

  public RecordFormats formats() {
    return RecordFormats.of(keyView, view, KeyValueDisplayFormat.AUTO);
  }

  /**
   * Returns the query's start time in UTC, formatted for an HTML {@code datetime-local} input, or
   * null if no time is set.
   */
  public @Nullable String localTime() {
    return local(time);
  }

  /** Like {@link #localTime}, for the end time. */
  public @Nullable String localUntil() {
    return local(until);
  }

  private static @Nullable String local(@Nullable String time) {
    return time == null
        ? null
        : LocalDateTime.ofInstant(
                Instant.ofEpochMilli(OffsetTimestampParser.parse(time)), ZoneOffset.UTC)
            .toString();
  }

  /**
   * Returns a URL that repeats this record query from the given start position, without the paging
   * cursor or the limit.
   */
  public String url(String path, Start start) {
    Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
    parameters.put("partition", partition);
    parameters.put("from", start.name().toLowerCase(Locale.ROOT));
    parameters.put("offset", start == Start.OFFSET ? offset : null);
    parameters.put("time", start == Start.TIME ? time : null);
    parameters.put("until", start == Start.LIVE ? null : until);
    parameters.put("key", key);
    parameters.put("value", value);
    parameters.put("header", header);
    parameters.put("exactKey", exactKey);
    parameters.put("allPartitions", allPartitions ? "true" : null);
    parameters.put("regex", regex);
    parameters.put("where", where);
    parameters.put("uncommitted", uncommitted ? "true" : null);
    parameters.put("view", view == null ? null : view.name().toLowerCase(Locale.ROOT));
    parameters.put("keyView", keyView == null ? null : keyView.parameter());
    String url = path;
    for (Map.Entry<String, @Nullable Object> parameter : parameters.entrySet()) {
      url = UrlBuilder.withParameter(url, parameter.getKey(), parameter.getValue());
    }
    return url;
  }

  long timeMs() {
    return OffsetTimestampParser.parse(Objects.requireNonNull(time));
  }

  int limitOr(int defaultLimit, int maxLimit) {
    if (limit != null && (limit < 1 || limit > maxLimit)) {
      throw OperationException.badRequest("limit must be from 1 to " + maxLimit + ".");
    }
    return limit == null ? defaultLimit : limit;
  }

  RecordFilter filter(WorkTimer timer) {
    return RecordFilter.of(
        new RecordFilter.Query(exactKey, key, value, header, regex, where), formats(), timer);
  }
}
