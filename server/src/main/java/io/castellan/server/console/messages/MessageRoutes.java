package io.castellan.server.console.messages;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.common.Urls;
import io.castellan.server.console.web.Download;
import io.castellan.server.console.web.RouteTable;
import java.util.Locale;

/** The pages and API endpoints for browsing, searching, producing and exporting records. */
public final class MessageRoutes {
  private static final String MESSAGES = "/topics/{topic}/messages";

  private MessageRoutes() {}

  record TopicName(String topic) {}

  /** What the form for a new record shows. */
  public record ProduceForm(String topic, int partitions) {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {
    TopicReader reader = new TopicReader();
    routes
        .query(
            MESSAGES,
            "Browse, search or tail a topic's records",
            MessageQuery.class,
            MessagePage.class,
            (session, query) -> MessagePage.fetch(reader, session, query))
        .page("messages/list.jte");
    // The export routes must come before the route for a single record, whose {partition}/{offset}
    // pattern would match their paths too.
    for (ExportFormat format : ExportFormat.values()) {
      routes.query(
          MESSAGES + "/export/" + format.name().toLowerCase(Locale.ROOT),
          "Return the next part of an export as " + format,
          MessageQuery.class,
          ExportChunk.class,
          (session, query) -> ExportChunk.fetch(reader, session, query, format));
    }
    routes
        .query(
            MESSAGES + "/{partition}/{offset}",
            "Show one record",
            SingleMessage.Selection.class,
            Message.class,
            (session, input) -> SingleMessage.fetch(reader, session, input))
        .page("messages/details.jte");
    routes.query(
        MESSAGES + "/{partition}/{offset}/{part}",
        "Download a record's key or value",
        SingleMessage.PartSelection.class,
        Download.class,
        (session, input) -> SingleMessage.download(reader, session, input));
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
            MessageActions.NewMessage.class,
            MessageActions::produce)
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
        .thenShow(input -> Urls.path("topics", input.topic(), "messages"));
  }
}
