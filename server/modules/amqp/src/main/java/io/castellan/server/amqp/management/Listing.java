package io.castellan.server.amqp.management;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.NamePattern;
import io.castellan.server.json.JsonMappers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Applies a query's {@code name}, {@code sort}, {@code page} and {@code columns}. */
final class Listing {
  private static final int DEFAULT_PAGE_SIZE = 100;
  private static final int MAX_PAGE_SIZE = 500;
  private static final String INVALID = "Pagination parameters are invalid";

  /** Absent values, then numbers, then texts. */
  private static final Comparator<JsonNode> BY_VALUE =
      Comparator.comparingInt(
              (JsonNode value) -> value.isMissingNode() ? 0 : value.isNumber() ? 1 : 2)
          .thenComparingDouble(JsonNode::doubleValue)
          .thenComparing(value -> value.asText());

  private record Sortable<T>(JsonNode value, T item) {}

  private Listing() {}

  /** Returns definitions in their default order, which is by vhost and name. */
  static <T extends Definition> List<T> sorted(Stream<T> definitions) {
    return definitions
        .map(definition -> Map.entry(String.join("\0", definition.key().names()), definition))
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .toList();
  }

  static ManagementResponse one(ManagementRequest request, ObjectNode object) {
    return ManagementResponse.ok(project(object, columns(request)));
  }

  /** Lists items that are small when they are rendered, or that have no name. */
  static ManagementResponse of(ManagementRequest request, Stream<ObjectNode> items) {
    return of(request, items.toList(), item -> item.path("name").asText(), item -> item);
  }

  /** Lists items, which are in their default order. */
  static <T> ManagementResponse of(
      ManagementRequest request,
      List<T> all,
      Function<T, String> name,
      Function<T, ObjectNode> render) {
    Predicate<String> filter = filter(request);
    return page(
        request,
        all,
        sort(
            request,
            request.query("sort"),
            all.stream().filter(item -> filter.test(name.apply(item))),
            render),
        render);
  }

  /** Lists items that are in the order of their names, and match if one of their texts does. */
  static <T> ManagementResponse byName(
      ManagementRequest request,
      List<T> all,
      Function<T, Stream<String>> texts,
      Function<T, ObjectNode> render) {
    Predicate<String> filter = filter(request);
    // Sorting renders every item.
    String field = request.query("sort").equals("name") ? "" : request.query("sort");
    Stream<T> matching = all.stream().filter(item -> texts.apply(item).anyMatch(filter));
    return page(request, all, sort(request, field, matching, render), render);
  }

  private static <T> ManagementResponse page(
      ManagementRequest request, List<T> all, List<T> items, Function<T, ObjectNode> render) {
    List<JsonPointer> columns = columns(request);
    Function<T, ObjectNode> projected = item -> project(render.apply(item), columns);
    if (request.query("page").isEmpty()) {
      return ManagementResponse.ok(new StreamedJson().array(items, projected));
    }
    int page = pageParameter(request, "page", 1);
    int size = pageParameter(request, "page_size", DEFAULT_PAGE_SIZE);
    if (page < 1 || size < 1 || size > MAX_PAGE_SIZE) {
      String given = request.query("page_size").isEmpty() ? "undefined" : Integer.toString(size);
      throw new ApiException(
          400,
          "invalid_pagination_parameters",
          "Invalid pagination parameters: page number " + page + ", page size " + given);
    }
    int pages = (items.size() + size - 1) / size;
    if (page > Math.max(1, pages)) {
      throw new ApiException(
          400,
          "page_out_of_range",
          "Page out of range, page: %d page size: %d, len: %d".formatted(page, size, items.size()));
    }
    List<T> shown = items.subList((page - 1) * size, Math.min(items.size(), page * size));
    ObjectNode counts =
        ManagementJson.object(
            "filtered_count",
            items.size(),
            "item_count",
            shown.size(),
            "page",
            page,
            "page_count",
            pages,
            "page_size",
            size,
            "total_count",
            all.size());
    return ManagementResponse.ok(
        new StreamedJson().open(counts).field("items", shown, projected).close());
  }

  private static int pageParameter(ManagementRequest request, String name, int absent) {
    try {
      return request.query(name).isEmpty() ? absent : Integer.parseInt(request.query(name));
    } catch (NumberFormatException e) {
      throw ApiException.badRequest(INVALID);
    }
  }

  private static Predicate<String> filter(ManagementRequest request) {
    String wanted = request.query("name");
    if (!request.isSet("use_regex")) {
      String lower = wanted.toLowerCase(Locale.ROOT);
      return name -> name.toLowerCase(Locale.ROOT).contains(lower);
    } else if (!NamePattern.isValid(wanted)) {
      throw ApiException.badRequest(INVALID);
    }
    return name -> NamePattern.matches("(?i)" + wanted, name);
  }

  private static <T> List<T> sort(
      ManagementRequest request, String by, Stream<T> items, Function<T, ObjectNode> render) {
    if (!by.isEmpty()) {
      JsonPointer field = pointer(by);
      items =
          items
              .map(item -> new Sortable<>(render.apply(item).at(field), item))
              .sorted(Comparator.comparing(Sortable::value, BY_VALUE))
              .map(Sortable::item);
    }
    List<T> sorted = items.collect(Collectors.toCollection(ArrayList::new));
    if (request.isSet("sort_reverse")) {
      Collections.reverse(sorted);
    }
    return sorted;
  }

  private static List<JsonPointer> columns(ManagementRequest request) {
    return Stream.of(request.query("columns").split(","))
        .filter(column -> !column.isEmpty())
        .map(Listing::pointer)
        .toList();
  }

  private static JsonPointer pointer(String dotted) {
    return JsonPointer.compile(
        "/" + dotted.replace("~", "~0").replace("/", "~1").replace('.', '/'));
  }

  private static ObjectNode project(ObjectNode object, List<JsonPointer> columns) {
    ObjectNode kept = columns.isEmpty() ? object : JsonMappers.object();
    for (JsonPointer column : columns) {
      copy(object, kept, column);
    }
    return kept;
  }

  private static void copy(JsonNode from, ObjectNode to, JsonPointer path) {
    String name = path.getMatchingProperty();
    JsonNode value = from.get(name);
    if (value != null && (path.tail().matches() || !value.isObject())) {
      to.set(name, value);
    } else if (value != null) {
      copy(value, to.withObjectProperty(name), path.tail());
    }
  }
}
