package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One page of a long list.
 *
 * @param page the number of this page, starting at 1
 * @param total the number of items on all pages
 */
public record ListPage<T>(List<T> items, int page, int pageSize, int total) {
  private static final int DEFAULT_PAGE_SIZE = 50;
  private static final int MAX_PAGE_SIZE = 1_000;

  /**
   * Returns the requested page of a list, or the last page if the page number is too high.
   *
   * @param page null for the first page
   * @param pageSize null for the default
   */
  public static <T> ListPage<T> of(
      List<T> all, @Nullable Integer page, @Nullable Integer pageSize) {
    int size = pageSize == null ? DEFAULT_PAGE_SIZE : pageSize;
    if (size < 1 || size > MAX_PAGE_SIZE) {
      throw OperationException.badRequest("pageSize must be from 1 to " + MAX_PAGE_SIZE + ".");
    }
    int number = Math.max(1, Math.min(page == null ? 1 : page, pageCount(all.size(), size)));
    int from = (number - 1) * size;
    List<T> items = all.subList(from, Math.min(all.size(), from + size));
    return new ListPage<>(List.copyOf(items), number, size, all.size());
  }

  /** Returns a copy of this page of a list, with the given function applied to each item. */
  public <R> ListPage<R> map(Function<T, R> convert) {
    return new ListPage<>(items.stream().map(convert).toList(), page, pageSize, total);
  }

  /** Returns the number of pages, which is 0 for an empty list. */
  public int pageCount() {
    return pageCount(total, pageSize);
  }

  private static int pageCount(int total, int pageSize) {
    return (total + pageSize - 1) / pageSize;
  }
}
