package io.castellan.server.console.messages;

import io.castellan.server.console.client.ClusterConnectionConfig;
import io.castellan.server.console.common.UrlBuilder;
import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.RouteTable;
import java.util.Locale;

/** The pages and API endpoints for browsing, searching, producing and exporting records. */
public final class MessageRoutes {
  private static final String MESSAGES = "/topics/{topic}/messages";

  private MessageRoutes() {}

  record TopicName(String topic) {}

  /**
   * The data needed to display the form that produces a record: the topic and its partition count.
   */
  public record ProduceForm(String topic, int partitions) {}

  /** Registers the console's HTTP routes for reading, producing and exporting records. */
  public static void addTo(RouteTable routes, ClusterConnectionConfig cluster) {
    TopicMessageReader reader = new TopicMessageReader();
    routes
        .query(
            MESSAGES,
            "Browse, search or tail a topic's records",
            MessageBrowserQuery.class,
            MessageBrowserPage.class,
            (session, query) -> MessageBrowserPage.fetch(reader, session, query))
        .page("messages/list.jte");
    // The export routes must come before the route for a single record, whose {partition}/{offset}
    // pattern would match their paths too.
    for (MessageExportFormat format : MessageExportFormat.values()) {
      routes.query(
          MESSAGES + "/export/" + format.name().toLowerCase(Locale.ROOT),
          "Return the next part of an export as " + format,
          MessageBrowserQuery.class,
          TopicExportFileChunk.class,
          (session, query) -> TopicExportFileChunk.fetch(reader, session, query, format));
    }
    routes
        .query(
            MESSAGES + "/{partition}/{offset}",
            "Show one record",
            SingleKafkaRecordReader.Selection.class,
            DisplayedRecord.class,
            (session, input) -> SingleKafkaRecordReader.fetch(reader, session, input))
        .page("messages/details.jte");
    routes.query(
        MESSAGES + "/{partition}/{offset}/{part}",
        "Download a record's key or value",
        SingleKafkaRecordReader.PartSelection.class,
        FileDownloadResponse.class,
        (session, input) -> SingleKafkaRecordReader.download(reader, session, input));
    routes
        .query(
            MESSAGES + "/new",
            "Show the form for a new record",
            TopicName.class,
            ProduceForm.class,
            (session, input) ->
                new ProduceForm(
                    input.topic(), session.kafka().topic(input.topic()).partitions().size()))
        .pageOnly("messages/produce.jte");

    routes
        .action(
            "POST",
            MESSAGES,
            "Produce a record",
            RecordProducer.NewMessage.class,
            RecordProducer::produce)
        .describedAs(
            input ->
                "Produce a "
                    + (input.tombstone() ? "tombstone" : "record")
                    + " to topic "
                    + input.topic())
        .confirm(
            input ->
                input.tombstone()
                    ? "If the topic is compacted, all earlier records with this key will be"
                        + " deleted."
                    : null)
        .thenShow(input -> UrlBuilder.path("topics", input.topic(), "messages"));
  }
}
