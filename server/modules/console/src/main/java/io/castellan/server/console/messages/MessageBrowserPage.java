package io.castellan.server.console.messages;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.records.RecordFilter;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One page of records in the console's message browser. Long keys and values are truncated. */
public record MessageBrowserPage(
    List<DisplayedRecord> messages,
    @OpenApiDescription("The maximum number of records in this response") int limit,
    @OpenApiDescription("The number of partitions of the topic") int partitions,
    @OpenApiDescription(
            "Whether some partitions were not read yet, so that the order is approximate")
        boolean approximateOrder,
    TopicScanProgress progress,
    @OpenApiDescription("Where the next request continues") String cursor,
    @OpenApiDescription("The only partition that was read, because exactKey belongs to it")
        @Nullable Integer keyPartition,
    List<String> warnings) {

  private static final int DEFAULT_LIMIT = 50;
  private static final int MAX_LIMIT = 500;
  private static final int PREVIEW_BYTES = 2_048;

  /**
   * What the browser gets: the page, or why a filter is invalid, to show beside the form.
   *
   * @param partitions the number of partitions of the topic
   */
  public record Outcome(
      @Nullable MessageBrowserPage page, @Nullable String error, int partitions) {}

  /** Returns whether a warning is about records that the later steps of a search do not reread. */
  public static boolean isLasting(String warning) {
    return warning.startsWith(RecordDecoder.NOT_DECODED);
  }

  static Outcome fetchOrExplain(
      TopicMessageReader reader,
      UserSession session,
      MessageBrowserQuery query,
      RecordDecoder decoder) {
    RecordFilter filter;
    try {
      filter = query.filter(decoder.timer());
    } catch (OperationException e) {
      return new Outcome(
          null, e.getMessage(), session.kafka().topic(query.topic()).partitions().size());
    }
    MessageBrowserPage page = fetch(reader, session, query, filter, decoder);
    return new Outcome(page, null, page.partitions());
  }

  static MessageBrowserPage fetch(
      TopicMessageReader reader,
      UserSession session,
      MessageBrowserQuery query,
      RecordDecoder decoder) {
    return fetch(reader, session, query, query.filter(decoder.timer()), decoder);
  }

  private static MessageBrowserPage fetch(
      TopicMessageReader reader,
      UserSession session,
      MessageBrowserQuery query,
      RecordFilter filter,
      RecordDecoder decoder) {
    int limit = query.limitOr(DEFAULT_LIMIT, MAX_LIMIT);
    TopicMessageReader.Step step =
        reader.read(session.kafka(), query, filter, decoder, limit, PREVIEW_BYTES);
    return new MessageBrowserPage(
        step.scan().records().stream()
            .map(record -> DisplayedRecord.of(record, query.formats()))
            .toList(),
        limit,
        step.partitionCount(),
        !step.scan().sawAllPartitions(),
        step.progress(),
        step.cursor(),
        step.keyPartition(),
        Stream.concat(step.warnings().stream(), Stream.ofNullable(filter.hint())).toList());
  }
}
