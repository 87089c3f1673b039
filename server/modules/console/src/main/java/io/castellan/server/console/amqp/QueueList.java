package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One page of the queues that a user may see. */
public record QueueList(ListPage<QueueSummary> queues, List<String> vhosts) {
  /** The order of the list. Figures are sorted with the largest first. */
  public enum SortKey {
    NAME("name"),
    READY("messages_ready"),
    UNACKNOWLEDGED("messages_unacknowledged"),
    CONSUMERS("consumers");

    private final String field;

    SortKey(String field) {
      this.field = field;
    }
  }

  /** The filter, the order and the page of the list. */
  public record Search(
      @OpenApiDescription("All of the user's vhosts by default") @Nullable String vhost,
      @OpenApiDescription("A part of the name") @Nullable String search,
      @Nullable SortKey sort,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  static QueueList fetch(ManagementClient api, Search input) {
    SortKey sort = input.sort() == null ? SortKey.NAME : input.sort();
    String target =
        (input.vhost() == null ? "/queues" : path("queues", input.vhost()))
            + ("?sort=" + sort.field + "&sort_reverse=" + (sort != SortKey.NAME));
    var query = new ListQuery(input.vhost(), input.search(), input.page(), input.pageSize());
    return new QueueList(query.fetch(api, target, QueueSummary::of), ListQuery.vhosts(api));
  }
}
