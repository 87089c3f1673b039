package io.castellan.server.console.schemas;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One page of a registry's subjects. */
public record SubjectList(ListPage<Subject> subjects, List<String> warnings) {
  /** Each row costs a call, so a distant registry gets fewer details and not a slower page. */
  private static final long MAX_DETAIL_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Selects subjects. */
  public record Search(
      @OpenApiDescription("A substring of the name") @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  /** A subject, with its latest version if that could be fetched. */
  public record Subject(
      String name, @Nullable SchemaType type, @Nullable Integer version, @Nullable Integer id) {}

  static SubjectList fetch(RegistryClient registry, Search input) {
    String search = Objects.requireNonNullElse(input.search(), "").toLowerCase(Locale.ROOT);
    List<String> names =
        registry.subjects().stream()
            .filter(name -> name.toLowerCase(Locale.ROOT).contains(search))
            .toList();
    Set<String> warnings = new LinkedHashSet<>();
    long deadlineNanos = System.nanoTime() + MAX_DETAIL_NANOS;
    ListPage<Subject> page =
        ListPage.of(names, input.page(), input.pageSize())
            .map(name -> describe(registry, name, deadlineNanos, warnings));
    return new SubjectList(page, warnings.stream().limit(3).toList());
  }

  private static Subject describe(
      RegistryClient registry, String name, long deadlineNanos, Set<String> warnings) {
    try {
      if (System.nanoTime() - deadlineNanos < 0) {
        RegistryClient.Version latest = registry.version(name, null);
        return new Subject(name, latest.schema().type(), latest.version(), latest.id());
      }
      warnings.add("The schema registry is too slow to describe every subject on this page.");
    } catch (OperationException e) {
      warnings.add(e.getMessage());
    }
    return new Subject(name, null, null, null);
  }
}
