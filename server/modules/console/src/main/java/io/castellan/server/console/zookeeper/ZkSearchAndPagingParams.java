package io.castellan.server.console.zookeeper;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.ops.OpenApiDescription;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The search and paging parameters for listing ZooKeeper connections, watches or ephemeral znodes.
 */
public record ZkSearchAndPagingParams(
    @OpenApiDescription("Lists only the rows whose path, session id or address contains this text")
        @Nullable String search,
    @Nullable Integer page,
    @Nullable Integer pageSize) {

  /**
   * Returns a predicate that matches text containing {@code search}, ignoring case. If {@code
   * search} is null, all text matches.
   */
  static Predicate<String> containing(@Nullable String search) {
    if (search == null) {
      return text -> true;
    }
    String lowerCase = search.strip().toLowerCase(Locale.ROOT);
    return text -> text.toLowerCase(Locale.ROOT).contains(lowerCase);
  }

  /** Filters the rows by the search text, sorts them, and returns the requested page. */
  <T> ListPage<T> select(List<T> rows, Function<T, List<String>> texts, Comparator<T> order) {
    Predicate<String> matches = containing(search);
    return ListPage.of(
        rows.stream()
            .filter(row -> texts.apply(row).stream().anyMatch(matches))
            .sorted(order)
            .toList(),
        page,
        pageSize);
  }
}
