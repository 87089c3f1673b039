package io.castellan.server.ops.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.parser.SchemaParser;
import io.castellan.server.schemas.registry.core.Contexts;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * All that a registry's API shows. Backups store it as JSON, so the components' names must not
 * change.
 *
 * @param scopes the subjects by their full names, and the contexts by their prefixes
 */
public record RegistrySnapshot(SortedMap<String, Scope> scopes) {
  /**
   * A subject or a context.
   *
   * @param versions each as the API returns it, with {@code deleted} if it is soft-deleted
   * @param config empty if a subject has none of its own
   * @param mode empty if a subject has none of its own
   */
  public record Scope(SortedMap<Integer, ObjectNode> versions, ObjectNode config, String mode) {
    static final Scope ABSENT = new Scope(Collections.emptySortedMap(), JsonMappers.object(), "");

    boolean isDeleted(int number) {
      return versions.containsKey(number) && versions.get(number).path("deleted").asBoolean();
    }
  }

  public static RegistrySnapshot parse(byte[] json) throws IOException {
    return JsonMappers.DEFAULT.readValue(json, RegistrySnapshot.class);
  }

  public byte[] toJson() throws IOException {
    return JsonMappers.DEFAULT.writeValueAsBytes(this);
  }

  public int versionCount() {
    return scopes.values().stream().mapToInt(scope -> scope.versions.size()).sum();
  }

  /**
   * Leaves out the modes of the registry and its contexts, which are set to freeze it for a move.
   */
  public RegistrySnapshot withoutContextModes() {
    SortedMap<String, Scope> changed = new TreeMap<>(scopes);
    // A registry may show its own mode as that of every subject.
    boolean isShared = scopes.values().stream().map(Scope::mode).distinct().count() == 1;
    changed.replaceAll((name, scope) ->
        isShared || Contexts.isContext(name) ? new Scope(scope.versions, scope.config, "") : scope);
    return new RegistrySnapshot(changed);
  }

  /**
   * Adds the versions of a later snapshot, without its deletions and its changes of settings.
   *
   * @param onReplaced gets each subject that has given a version number to another schema since
   */
  public RegistrySnapshot withVersionsOf(RegistrySnapshot later, Consumer<String> onReplaced) {
    SortedMap<String, Scope> merged = new TreeMap<>(scopes);
    later.scopes.forEach((name, scope) -> {
      SortedMap<Integer, ObjectNode> versions = new TreeMap<>(scope(name).versions);
      scope.versions.forEach((number, version) -> {
        ObjectNode own = versions.putIfAbsent(number, version.deepCopy().without("deleted"));
        if (own != null && !own.path("id").equals(version.path("id"))) {
          onReplaced.accept(name);
        }
      });
      Scope settings = scopes.getOrDefault(name, scope);
      merged.put(name, new Scope(versions, settings.config, settings.mode));
    });
    return new RegistrySnapshot(merged);
  }

  Scope scope(String name) {
    return scopes.getOrDefault(name, Scope.ABSENT);
  }

  List<String> subjects() {
    return scopes.keySet().stream().filter(name -> !Contexts.isContext(name)).toList();
  }

  /** Returns a version's references, with the full names of their subjects. */
  static List<SchemaReference> references(String subject, JsonNode version) {
    return version
        .path("references")
        .valueStream()
        .map(to ->
            new SchemaReference(
                to.path("name").asText(),
                Contexts.qualify(Contexts.of(subject), to.path("subject").asText()),
                to.path("version").asInt()))
        .toList();
  }

  /** Returns a version's text in a form that is the same whichever registry has printed it. */
  String normalized(String subject, JsonNode version) {
    try {
      return SchemaParser.parse(
              text(subject, version),
              (name, number) -> {
                JsonNode found = scope(name).versions.get(number);
                return found == null ? null : text(name, found);
              })
          .normalized();
    } catch (InvalidSchemaException | OperationException unparsable) {
      return version.path("schema").asText();
    }
  }

  private static SchemaText text(String subject, JsonNode version) {
    SchemaText text = RegistryClient.schemaText(version);
    return new SchemaText(text.type(), text.text(), references(subject, version));
  }
}
