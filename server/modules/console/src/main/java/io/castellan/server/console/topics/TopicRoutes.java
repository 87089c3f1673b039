package io.castellan.server.console.topics;

import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.topics.ConfigRisks;
import io.castellan.server.ops.topics.RecordDeletion;
import io.castellan.server.ops.topics.TopicAlteration;
import io.castellan.server.ops.topics.TopicGuard;
import java.util.List;

/** The pages and API endpoints for topics. */
public final class TopicRoutes {
  private TopicRoutes() {}

  /** The parameters of a console request that refers to one topic. */
  public record TopicName(String topic) {}

  /**
   * The data needed to display the form that creates a topic.
   *
   * @param brokers the number of live brokers, which limits the replication factor
   */
  public record NewTopicForm(int brokers) {}

  /** Registers the console's HTTP routes for topics. */
  public static void addTo(RouteTable routes, LocalServerStatusProvider servers, TopicGuard guard) {
    routes
        .query(
            "/topics",
            "List topics",
            TopicListPage.Search.class,
            TopicListPage.class,
            (session, input) -> TopicListPage.fetch(session, input, servers))
        .page("topics/list.jte");
    routes
        .query(
            "/topics/{topic}",
            "Describe a topic and its partitions",
            TopicDetails.Selection.class,
            TopicDetails.class,
            (session, input) -> TopicDetails.fetch(session, input, servers))
        .page("topics/details.jte");
    routes
        .query(
            "/topics/{topic}/configs",
            "Describe a topic's config",
            TopicName.class,
            TopicConfigs.class,
            TopicConfigs::fetch)
        .page("topics/configs.jte");
    routes
        .query(
            "/new-topic",
            "Show the form for a new topic",
            NoParameters.class,
            NewTopicForm.class,
            (session, input) ->
                new NewTopicForm(session.kafka().metadata(List.of()).brokers().size()))
        .pageOnly("topics/create.jte");

    routes
        .action(
            "POST",
            "/topics",
            "Create a topic",
            TopicAdminActions.NewTopic.class,
            TopicAdminActions::create)
        .describedAs(input -> "Create topic " + input.name())
        .thenShow(input -> UrlBuilder.path("topics", input.name()));
    routes
        .action(
            "DELETE",
            "/topics/{topic}",
            "Delete a topic",
            TopicName.class,
            (session, input) -> TopicAdminActions.delete(session, input, guard))
        .describedAs(input -> "Delete topic " + input.topic())
        .confirm(input -> "All its records are deleted from every broker. This cannot be undone.")
        .withDetails((session, input) -> guard.alsoLost(session.kafka(), input.topic()))
        .thenShow(input -> "/topics");
    routes
        .action(
            "DELETE",
            "/topics/{topic}/records",
            "Delete all records of a topic or of one partition",
            RecordDeletion.class,
            (session, input) -> TopicAdminActions.empty(session, input, guard))
        .describedAs(input -> "Empty " + input.subject())
        .confirm(input ->
            "All its records are deleted, also those that no consumer has read. This cannot be undone. The config stays, and new records continue at the next offset.")
        .withDetails((session, input) -> guard.alsoLost(session.kafka(), input.topic()))
        .thenShow(input -> UrlBuilder.path("topics", input.topic()));
    routes
        .action(
            "POST",
            "/topics/{topic}/partitions",
            "Increase a topic's number of partitions",
            TopicAdminActions.PartitionCount.class,
            (session, input) -> TopicAdminActions.addPartitions(session, input, guard))
        .describedAs(
            input -> "Increase topic " + input.topic() + " to " + input.count() + " partitions")
        .confirm(input -> TopicAlteration.PARTITIONS_RISK)
        .thenShow(input -> UrlBuilder.path("topics", input.topic()));
    routes
        .action(
            "PUT",
            "/topics/{topic}/configs/{key}",
            "Set a config key of a topic",
            TopicConfigs.Change.class,
            (session, input) -> TopicConfigs.set(session, input, guard))
        .describedAs(input ->
            "Set " + input.key() + " of topic " + input.topic() + " to " + input.valueOrEmpty())
        .confirm(input -> ConfigRisks.of(input.key()))
        .withDetails((session, input) -> guard.alsoLost(session.kafka(), input.topic()))
        .thenShow(input -> UrlBuilder.path("topics", input.topic(), "configs"));
    routes
        .action(
            "DELETE",
            "/topics/{topic}/configs/{key}",
            "Reset a config key of a topic to its default",
            TopicConfigs.Key.class,
            (session, input) -> TopicConfigs.reset(session, input, guard))
        .describedAs(input -> "Reset " + input.key() + " of topic " + input.topic())
        .confirm(input -> ConfigRisks.of(input.key()))
        .withDetails((session, input) -> guard.alsoLost(session.kafka(), input.topic()))
        .thenShow(input -> UrlBuilder.path("topics", input.topic(), "configs"));
  }
}
