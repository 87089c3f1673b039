package io.castellan.server.ops.schemas;

import static io.castellan.server.ops.schemas.RegistryClient.path;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.schemas.RegistrySnapshot.Scope;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.registry.core.Contexts;
import io.castellan.server.schemas.registry.core.Modes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Writes what a registry lacks, with the source's ids and version numbers. It deletes nothing
 * permanently, and leaves a subject alone that contradicts its source.
 *
 * <p>A subject is in the mode IMPORT from before its first change until all is written. The next
 * run therefore knows the subjects of one that was killed, and other subjects stay writable.
 */
public final class RegistryImport {
  private record Place(String subject, int number) {}

  private final RegistryClient target;
  private final RegistryDiff diff;
  private final boolean overwrites;
  private final BiConsumer<String, String> onRefusal;

  /** The subjects that this run has put into the mode IMPORT. */
  private final Set<String> importing = new TreeSet<>();

  private boolean hasWritten;

  /**
   * Prepares one run.
   *
   * @param overwrites whether the deletions and settings of subjects that the target has already
   *     follow the source
   * @param onRefusal gets a subject or context, and why a change to it has failed
   */
  public RegistryImport(
      RegistryConnection target,
      RegistryDiff diff,
      boolean overwrites,
      BiConsumer<String, String> onRefusal) {
    this.target = target.newClient();
    this.diff = diff;
    this.overwrites = overwrites;
    this.onRefusal = onRefusal;
  }

  /** Returns whether it has changed anything. */
  public boolean run() {
    Set<String> subjects = new TreeSet<>(diff.wanted.subjects());
    subjects.removeIf(subject -> diff.conflict(subject).isPresent());
    List<Place> places = inReferenceOrder(subjects);
    places.forEach(this::register);
    Collections.reverse(places);
    places.forEach(this::deleteSoftly);

    // A context's settings would also apply to the target's own subjects.
    Set<String> contexts = new TreeSet<>(diff.wanted.scopes().keySet());
    contexts.removeIf(name -> !Contexts.isContext(name));
    diff.present.subjects().stream()
        .filter(subject -> !subjects.contains(subject) || !follows(subject))
        .forEach(subject -> contexts.remove(Contexts.of(subject)));
    subjects.removeIf(subject -> !follows(subject));
    // After the versions, which a config could normalize or redirect.
    contexts.forEach(this::configure);
    subjects.forEach(this::configure);
    Stream.concat(
            Stream.concat(contexts.stream(), subjects.stream()).filter(name -> !diff.hasMode(name)),
            importing.stream())
        .distinct()
        .forEach(name ->
            setMode(
                name,
                (Contexts.isContext(name) || follows(name) ? diff.wanted : diff.present)
                    .scope(name)
                    .mode()));
    return hasWritten;
  }

  private boolean follows(String subject) {
    Scope present = diff.present.scope(subject);
    return overwrites || present.equals(Scope.ABSENT) || present.mode().equals(Modes.IMPORT);
  }

  /** Returns the subjects' versions, each after those that it references. */
  private List<Place> inReferenceOrder(Set<String> subjects) {
    List<Place> order = new ArrayList<>();
    Map<Place, Boolean> visited = new HashMap<>();
    for (String subject : subjects) {
      diff.wanted
          .scope(subject)
          .versions()
          .keySet()
          .forEach(number -> visit(new Place(subject, number), subjects, visited, order));
    }
    return order;
  }

  /**
   * Returns false for a version that would get its types from another schema than in the source.
   */
  private boolean visit(
      Place place, Set<String> subjects, Map<Place, Boolean> visited, List<Place> order) {
    Boolean known = visited.putIfAbsent(place, false);
    if (known != null) {
      return known;
    }
    JsonNode version = diff.wanted.scope(place.subject).versions().get(place.number);
    if (version == null || !subjects.contains(place.subject)) {
      return false;
    }
    for (SchemaReference to : RegistrySnapshot.references(place.subject, version)) {
      if (!visit(new Place(to.subject(), to.version()), subjects, visited, order)) {
        onRefusal.accept(
            place.subject,
            "It references version %d of %s, which cannot be copied."
                .formatted(to.version(), to.subject()));
        return false;
      }
    }
    order.add(place);
    visited.put(place, true);
    return true;
  }

  private void register(Place place) {
    Scope source = diff.wanted.scope(place.subject);
    boolean revives =
        follows(place.subject)
            && diff.present.scope(place.subject).isDeleted(place.number)
            && !source.isDeleted(place.number);
    if (isMissing(place) || revives) {
      ObjectNode version =
          requireNonNull(source.versions().get(place.number))
              .deepCopy()
              .put("version", place.number)
              .remove(List.of("deleted", "guid"));
      change(
          place.subject, "POST", path("subjects", place.subject, "versions"), version.toString());
    }
  }

  private void deleteSoftly(Place place) {
    if (diff.wanted.scope(place.subject).isDeleted(place.number)
        && !diff.present.scope(place.subject).isDeleted(place.number)
        && (isMissing(place) || follows(place.subject))) {
      change(
          place.subject, "DELETE", path("subjects", place.subject, "versions", place.number), "");
    }
  }

  private boolean isMissing(Place place) {
    return !diff.present.scope(place.subject).versions().containsKey(place.number);
  }

  private void configure(String name) {
    if (diff.hasConfig(name)) {
      return;
    }
    ObjectNode config = diff.wanted.scope(name).config().deepCopy();
    if (!Contexts.isContext(name) && !diff.present.scope(name).config().isEmpty()) {
      change(name, "DELETE", route("config", name), ""); // A PUT keeps the fields that it lacks.
    }
    if (config.has("compatibilityLevel")) {
      config.set("compatibility", config.remove("compatibilityLevel"));
    }
    if (!config.isEmpty()) {
      change(name, "PUT", route("config", name), config.toString());
    }
  }

  private void change(String name, String method, String path, String body) {
    if (!Contexts.isContext(name) && !importing.contains(name)) {
      if (!setMode(name, Modes.IMPORT)) {
        return;
      }
      importing.add(name);
    }
    send(name, method, path, body);
  }

  private boolean setMode(String name, String mode) {
    return mode.isEmpty()
        ? send(name, "DELETE", route("mode", name), "")
        : send(
            name,
            "PUT",
            route("mode", name) + "?force=true",
            JsonMappers.object().put("mode", mode).toString());
  }

  private boolean send(String name, String method, String path, String body) {
    try {
      target.call(method, path, body);
      hasWritten = true;
      return true;
    } catch (OperationException e) {
      if (e.isServerFault()) {
        throw e;
      }
      onRefusal.accept(name, e.getMessage());
      return false;
    }
  }

  private static String route(String setting, String name) {
    return name.isEmpty() ? path(setting) : path(setting, name);
  }
}
