package io.castellan.server.console.messages;

import io.castellan.server.console.web.OpenApiDescription;
import io.castellan.server.console.web.UserSession;
import java.util.List;
import java.util.Objects;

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
    List<String> warnings) {

  private static final int DEFAULT_LIMIT = 50;
  private static final int MAX_LIMIT = 500;
  private static final int PREVIEW_BYTES = 2_048;

  static MessageBrowserPage fetch(
      TopicMessageReader reader, UserSession session, MessageBrowserQuery query) {
    int limit = query.limitOr(DEFAULT_LIMIT, MAX_LIMIT);
    TopicMessageReader.Step step = reader.read(session.kafka(), query, limit, PREVIEW_BYTES);
    KeyValueDisplayFormat view =
        Objects.requireNonNullElse(query.view(), KeyValueDisplayFormat.AUTO);
    return new MessageBrowserPage(
        step.scan().records().stream().map(record -> DisplayedRecord.of(record, view)).toList(),
        limit,
        step.partitionCount(),
        !step.scan().sawAllPartitions(),
        step.progress(),
        step.cursor(),
        step.warnings());
  }
}
