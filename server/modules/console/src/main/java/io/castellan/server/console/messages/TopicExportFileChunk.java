package io.castellan.server.console.messages;

import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.records.RecordDecoder;
import java.util.List;

/** One part of an export file. The client requests the parts in turn and concatenates them. */
record TopicExportFileChunk(
    @OpenApiDescription("The next lines of the file") String content,
    int records,
    @OpenApiDescription("How many of the records are truncated or cannot be read")
        int incompleteRecords,
    TopicScanProgress progress,
    @OpenApiDescription("Where the next request continues") String cursor,
    List<String> warnings) {

  private static final int MAX_RECORDS = 5_000;

  static TopicExportFileChunk fetch(
      TopicMessageReader reader,
      UserSession session,
      MessageBrowserQuery query,
      RecordDecoder decoder,
      MessageExportFormat format) {
    TopicMessageReader.Step step =
        reader.read(
            session.kafka(),
            query,
            query.filter(decoder.timer()),
            query.decode() || query.hasFilter() ? decoder : RecordDecoder.none(),
            query.limitOr(MAX_RECORDS, MAX_RECORDS),
            RecordScanLimiter.MAX_DECODED_BYTES);
    List<ScanEntry> records = step.scan().records();
    StringBuilder content = new StringBuilder(query.cursor() == null ? format.fileHeader() : "");
    records.forEach(record -> content.append(format.format(record, query.decode())));
    return new TopicExportFileChunk(
        content.toString(),
        records.size(),
        (int)
            records.stream()
                .filter(record -> record.problem() != null || record.isTruncated())
                .count(),
        step.progress(),
        step.cursor(),
        step.warnings());
  }
}
