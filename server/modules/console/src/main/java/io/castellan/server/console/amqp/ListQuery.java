package io.castellan.server.console.amqp;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The filter and the page of a list that the server searches and pages. */
public record ListQuery(
    @OpenApiDescription("All of the user's vhosts by default") @Nullable String vhost,
    @OpenApiDescription("A part of the name") @Nullable String search,
    @Nullable Integer page,
    @Nullable Integer pageSize) {

  private static final int DEFAULT_PAGE_SIZE = 50;

  /** The most that RabbitMQ returns. */
  private static final int MAX_PAGE_SIZE = 500;

  /** Returns the names of the vhosts that the user may see. */
  static List<String> vhosts(ManagementClient api) {
    return api.get("/vhosts?columns=name").stream()
        .map(vhost -> vhost.text("name"))
        .sorted()
        .toList();
  }

  /** Returns the requested page of a list, or the last page if the page number is too high. */
  <T> ListPage<T> fetch(ManagementClient api, String target, Function<ApiValue, T> convert) {
    int size = pageSize == null ? DEFAULT_PAGE_SIZE : pageSize;
    if (size < 1 || size > MAX_PAGE_SIZE) {
      throw OperationException.badRequest("pageSize must be from 1 to " + MAX_PAGE_SIZE + ".");
    }
    String filtered = UrlBuilder.withParameter(target, "name", search);
    String pages = UrlBuilder.withParameter(filtered, "page_size", size) + "&page=";
    int number = page == null ? 1 : Math.max(1, page);
    ApiValue result;
    try {
      result = api.get(pages + number);
    } catch (OperationException e) {
      if (e.kind() != Kind.INVALID || number == 1) {
        throw e;
      }
      int total = api.get(pages + 1).get("filtered_count").json().asInt();
      number = Math.max(1, (total + size - 1) / size);
      result = api.get(pages + number);
    }
    return new ListPage<>(
        result.get("items").map(convert),
        number,
        size,
        result.get("filtered_count").json().asInt());
  }
}
