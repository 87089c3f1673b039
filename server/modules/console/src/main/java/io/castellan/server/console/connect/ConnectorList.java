package io.castellan.server.console.connect;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.ops.OpenApiDescription;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One page of the connectors of a Connect cluster. Those that have failed come first. */
public record ConnectorList(ListPage<Summary> connectors) {
  /** The filter and paging parameters of the list. */
  public record Search(
      @OpenApiDescription("Text that the name must contain, ignoring case") @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  /** One row of the list. */
  public record Summary(
      String name,
      @OpenApiDescription("source or sink") String type,
      String state,
      String worker,
      int tasks,
      int runningTasks,
      int failedTasks) {
    boolean hasFailed() {
      return failedTasks > 0 || state.equals("FAILED");
    }
  }

  static ConnectorList fetch(ConnectClient connect, Search input) {
    JsonNode all = connect.get("/connectors?expand=status");
    if (!all.isObject()) {
      throw connect.notConnect();
    }
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<Summary> rows =
        all.properties().stream()
            .filter(entry -> entry.getKey().toLowerCase(Locale.ROOT).contains(text))
            .map(entry -> summarize(entry.getKey(), entry.getValue().path("status")))
            .sorted(
                Comparator.comparing((Summary row) -> !row.hasFailed())
                    .thenComparing(Summary::name))
            .toList();
    return new ConnectorList(ListPage.of(rows, input.page(), input.pageSize()));
  }

  private static Summary summarize(String name, JsonNode status) {
    List<String> states = status.path("tasks").findValuesAsText("state");
    return new Summary(
        name,
        status.path("type").asText(),
        status.at("/connector/state").asText(),
        status.at("/connector/worker_id").asText(),
        states.size(),
        Collections.frequency(states, "RUNNING"),
        Collections.frequency(states, "FAILED"));
  }
}
