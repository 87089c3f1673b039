package io.castellan.server.schemas.registry.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.registry.core.Configs;
import io.castellan.server.schemas.registry.core.Contexts;
import io.castellan.server.schemas.registry.core.Deletions;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryJson;
import io.castellan.server.schemas.registry.core.Version;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes that span subjects. They show only the subjects that the client may read. */
final class SchemaApiRoutes {
  private static final Comparator<Version> ORDER =
      Comparator.comparing(Version::subject).thenComparingInt(Version::number);

  private SchemaApiRoutes() {}

  static RegistryResponse contexts(RegistryRequest request) {
    Set<String> readable =
        request.state.all().stream()
            .filter(
                version -> !Contexts.of(version.subject()).isEmpty() && request.mayRead(version))
            .map(version -> Contexts.of(version.subject()))
            .collect(Collectors.toSet());
    String prefix = Objects.requireNonNullElse(request.parameter("contextPrefix"), "");
    Stream<String> names =
        Stream.concat(Stream.of(""), request.state.contexts().stream())
            .filter(context -> readable.contains(context) || !request.state.hasVersions(context))
            .map(Contexts::name)
            .filter(name -> name.startsWith(prefix) || name.startsWith(prefix, 1));
    return RegistryResponse.list(request.page(names.sorted()), RegistryJson::of);
  }

  static RegistryChange<RegistryResponse> deleteContext(RegistryRequest request) {
    request.require(RegistryUser.Operation.ALTER_CONFIGS, "");
    return new Deletions(request.state)
        .context(Contexts.prefix(request.path.get(1)))
        .map(prefix -> RegistryResponse.EMPTY);
  }

  static RegistryResponse subjects(RegistryRequest request) {
    Stream<String> subjects = matching(request, Contexts.ANY).map(Version::subject).distinct();
    if (request.flag("deletedOnly")) {
      subjects =
          subjects.filter(
              subject -> request.state.versions(subject).stream().allMatch(Version::deleted));
    }
    return RegistryResponse.list(request.page(subjects), RegistryJson::of);
  }

  static RegistryResponse list(RegistryRequest request) {
    Stream<Version> versions = matching(request, "");
    if (request.flag("latestOnly")) {
      Map<String, Version> latest = new LinkedHashMap<>();
      versions.forEachOrdered(version -> latest.put(version.subject(), version));
      versions = latest.values().stream();
    }
    String ruleType = Objects.requireNonNullElse(request.parameter("ruleType"), "");
    if (!ruleType.isEmpty()) {
      versions = versions.filter(version -> version.schema().hasRule(ruleType));
    }
    Map<String, List<String>> aliases =
        request.flag("aliases") ? new Configs(request.state).aliases() : Map.of();
    return RegistryResponse.list(
        request.page(versions),
        version -> {
          ObjectNode view = SchemaViews.version(version);
          aliases
              .getOrDefault(version.subject(), List.of())
              .forEach(alias -> view.withArrayProperty("aliases").add(alias));
          return view;
        });
  }

  private static Stream<Version> matching(RegistryRequest request, String defaultPrefix) {
    String given =
        Objects.requireNonNullElse(
            request.parameter("subjectPrefix"), request.context.isEmpty() ? defaultPrefix : "");
    boolean anyContext = given.startsWith(Contexts.ANY);
    String prefix =
        anyContext
            ? given.substring(Contexts.ANY.length())
            : Contexts.qualify(request.context, given);
    return request.state.all().stream()
        .filter(version -> {
          String context = Contexts.of(version.subject());
          return anyContext
              ? version.subject().startsWith(prefix, context.length())
              : version.subject().startsWith(prefix) && context.equals(Contexts.of(prefix));
        })
        .filter(version -> request.selects(version) && request.mayRead(version))
        .sorted(ORDER);
  }

  static RegistryResponse byId(RegistryRequest request) {
    ObjectNode view = SchemaViews.schema(request, withId(request));
    return RegistryResponse.of(
        request.flag("fetchMaxId") ? view.put("maxId", request.state.maxId()) : view);
  }

  static RegistryResponse byGuid(RegistryRequest request) {
    UUID guid = guid(request);
    Version version = readable(request, test -> request.state.withGuid(guid, test));
    return RegistryResponse.of(SchemaViews.schema(request, version).put("guid", guid.toString()));
  }

  static RegistryResponse idsOfGuid(RegistryRequest request) {
    Stream<ObjectNode> ids =
        request.state.withGuid(guid(request)).stream()
            .filter(request::mayRead)
            .map(version ->
                JsonMappers.object()
                    .put("context", Contexts.name(Contexts.of(version.subject())))
                    .put("id", version.id()));
    return RegistryResponse.list(ids.distinct().toList(), id -> id);
  }

  private static UUID guid(RegistryRequest request) {
    try {
      return UUID.fromString(request.path.get(2));
    } catch (IllegalArgumentException e) {
      throw notFound(request);
    }
  }

  static RegistryResponse subjectsOfId(RegistryRequest request) {
    return RegistryResponse.list(
        request.page(uses(request).map(Version::subject).distinct()), RegistryJson::of);
  }

  static RegistryResponse versionsOfId(RegistryRequest request) {
    return RegistryResponse.list(request.page(uses(request)), SchemaViews::place);
  }

  private static Stream<Version> uses(RegistryRequest request) {
    Version one = withId(request);
    return request.state.withId(one.id()).stream()
        .filter(version -> Contexts.of(version.subject()).equals(Contexts.of(one.subject())))
        .filter(version -> request.selects(version) && request.mayRead(version));
  }

  /**
   * Returns a version with the id in the path. The parameter {@code subject} chooses the context. A
   * deserializer may not know the context, so one that has the id in that subject will also do.
   */
  static Version withId(RegistryRequest request) {
    int id;
    try {
      id = Integer.parseInt(request.path.get(2));
    } catch (NumberFormatException e) {
      throw notFound(request);
    }
    String subject =
        Contexts.qualify(
            request.context, Objects.requireNonNullElse(request.parameter("subject"), ""));
    String own = Contexts.of(subject);
    String context =
        !own.isEmpty() || subject.isEmpty() ? own : request.state.contextOf(subject, id);
    // An id that was given twice may have one text with different references in two subjects.
    String named = Contexts.qualify(context, subject);
    Version inSubject =
        subject.isEmpty()
            ? null
            : request.state.withId(context, id, version -> version.subject().equals(named));
    return inSubject != null && request.mayRead(inSubject)
        ? inSubject
        : readable(request, test -> request.state.withId(context, id, test));
  }

  private static Version readable(
      RegistryRequest request, Function<Predicate<Version>, @Nullable Version> find) {
    Version version = find.apply(request::mayRead);
    if (version != null) {
      return version;
    } else if (find.apply(any -> true) == null) {
      throw notFound(request);
    }
    throw new RegistryException(
        RegistryException.FORBIDDEN,
        "Reading schema "
            + request.path.get(2)
            + " needs DESCRIBE on the topic of a subject that has it");
  }

  private static RegistryException notFound(RegistryRequest request) {
    return new RegistryException(
        RegistryException.NO_SCHEMA, "Schema " + request.path.get(2) + " not found");
  }
}
