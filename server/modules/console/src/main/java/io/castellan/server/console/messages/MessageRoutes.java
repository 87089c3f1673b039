package io.castellan.server.console.messages;

import io.castellan.server.console.schemas.RegistryAccess;
import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.RouteHandler;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.records.RecordDecoder;
import io.castellan.server.ops.topics.TopicGuard;
import java.util.Locale;

/** The pages and API endpoints for browsing, searching, producing and exporting records. */
public final class MessageRoutes {
  private static final String MESSAGES = "/topics/{topic}/messages";

  private MessageRoutes() {}

  /** Registers the console's HTTP routes for reading, producing and exporting records. */
  public static void addTo(RouteTable routes, RegistryAccess registry, TopicGuard guard) {
    TopicMessageReader reader = new TopicMessageReader();
    RouteHandler<MessageBrowserQuery, RecordDecoder> decoders =
        (session, query) ->
            TopicMessageReader.decoder(query.topic(), query.formats(), registry, session);
    routes.query(
        MESSAGES,
        "Browse, search or tail a topic's records",
        MessageBrowserQuery.class,
        MessageBrowserPage.class,
        (session, query) ->
            MessageBrowserPage.fetch(reader, session, query, decoders.handle(session, query)));
    routes
        .query(
            MESSAGES,
            "Show a topic's records, or why a filter is invalid",
            MessageBrowserQuery.class,
            MessageBrowserPage.Outcome.class,
            (session, query) ->
                MessageBrowserPage.fetchOrExplain(
                    reader, session, query, decoders.handle(session, query)))
        .pageOnly("messages/search.jte");
    // The export routes must come before the route for a single record, whose {partition}/{offset}
    // pattern would match their paths too.
    for (MessageExportFormat format : MessageExportFormat.values()) {
      routes.query(
          MESSAGES + "/export/" + format.name().toLowerCase(Locale.ROOT),
          "Return the next part of an export as " + format,
          MessageBrowserQuery.class,
          TopicExportFileChunk.class,
          (session, query) ->
              TopicExportFileChunk.fetch(
                  reader, session, query, decoders.handle(session, query), format));
    }
    routes
        .query(
            MESSAGES + "/{partition}/{offset}",
            "Show one record",
            SingleKafkaRecordReader.Selection.class,
            DisplayedRecord.class,
            (session, input) ->
                SingleKafkaRecordReader.fetch(
                    reader,
                    session,
                    input,
                    TopicMessageReader.decoder(input.topic(), input.formats(), registry, session)))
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
            ProduceForm.Source.class,
            ProduceForm.class,
            (session, input) -> ProduceForm.fetch(reader, registry, session, input))
        .pageOnly("messages/produce.jte");

    routes
        .action(
            "POST",
            MESSAGES,
            "Produce a record",
            RecordProducer.NewMessage.class,
            (session, input) -> {
              guard.check(session.kafka(), input.topic(), "produce to");
              return RecordProducer.produce(session, registry, input);
            })
        .describedAs(input ->
            "Produce a "
                + (input.tombstone() ? "tombstone" : "record")
                + " to topic "
                + input.topic())
        .confirm(input ->
            input.tombstone()
                ? "If the topic is compacted, all earlier records with this key will be"
                    + " deleted."
                : null)
        .thenShow(input -> UrlBuilder.path("topics", input.topic(), "messages"));
    routes
        .action(
            "POST",
            MESSAGES + "/{partition}/{offset}/copy",
            "Produce a record again, to its own topic or another",
            RecordProducer.Copy.class,
            (session, input) -> {
              guard.check(session.kafka(), input.target(), "produce to");
              return RecordProducer.copy(reader, session, registry, input);
            })
        .describedAs(input ->
            "Copy offset %d of %s-%d to topic %s"
                .formatted(input.offset(), input.topic(), input.partition(), input.target()))
        .confirm(input ->
            "Consumers will process it as a new record. In a compacted topic, it replaces the current record of its key.")
        .thenShow(input -> UrlBuilder.path("topics", input.target(), "messages"));
  }
}
