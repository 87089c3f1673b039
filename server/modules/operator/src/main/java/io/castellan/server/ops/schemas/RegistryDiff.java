package io.castellan.server.ops.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.ops.schemas.RegistrySnapshot.Scope;
import io.castellan.server.schemas.registry.core.Contexts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Compares what a target registry should have with what it has. */
public final class RegistryDiff {
  private record Id(String context, int number) {
    Id(String subject, JsonNode version) {
      this(Contexts.of(subject), version.path("id").asInt());
    }
  }

  final RegistrySnapshot wanted;
  final RegistrySnapshot present;
  private final Map<Id, JsonNode> presentIds = new HashMap<>();

  public RegistryDiff(RegistrySnapshot wanted, RegistrySnapshot present) {
    this.wanted = wanted;
    this.present = present;
    present
        .scopes()
        .forEach((name, scope) ->
            scope
                .versions()
                .values()
                .forEach(version -> presentIds.put(new Id(name, version), version)));
  }

  /** Names a subject or a context in a sentence. */
  public static String title(String name) {
    return name.isEmpty()
        ? "the default context"
        : Contexts.isContext(name) ? "context " + Contexts.name(name) : "subject " + name;
  }

  /** Returns a sentence for each subject or context that differs. */
  public Map<String, String> differences() {
    Map<String, String> found = new TreeMap<>();
    for (String name : wanted.scopes().keySet()) {
      conflict(name)
          .or(() -> versionDifference(name))
          .or(() -> settingDifference(name))
          .ifPresent(text ->
              found.put(name, "In the target's registry, " + title(name) + " " + text + "."));
    }
    return found;
  }

  /** Returns why a subject cannot be imported. */
  Optional<String> conflict(String subject) {
    for (var each : wanted.scope(subject).versions().entrySet()) {
      Id id = new Id(subject, each.getValue());
      JsonNode occupant = present.scope(subject).versions().get(each.getKey());
      JsonNode owner = presentIds.get(id);
      if (occupant != null && !isSame(subject, each.getValue(), occupant)) {
        return Optional.of(
            "has another schema or id as version "
                + each.getKey()
                + ". Delete it there permanently to copy it again");
      } else if (occupant == null && owner != null && !isSame(subject, each.getValue(), owner)) {
        return Optional.of(
            "cannot get version %d, because another schema has its id %d"
                .formatted(each.getKey(), id.number));
      }
    }
    return Optional.empty();
  }

  private Optional<String> versionDifference(String subject) {
    Scope source = wanted.scope(subject);
    Scope target = present.scope(subject);
    for (var each : source.versions().entrySet()) {
      int number = each.getKey();
      JsonNode version = each.getValue();
      JsonNode copy = target.versions().get(number);
      if (copy == null) {
        return Optional.of("lacks version " + number + ", with id " + version.path("id"));
      } else if (source.isDeleted(number) != target.isDeleted(number)) {
        return Optional.of(
            "has version "
                + number
                + (target.isDeleted(number)
                    ? " only as a deleted one"
                    : ", which should be deleted"));
      } else if (version.hasNonNull("guid") && !version.path("guid").equals(copy.path("guid"))) {
        return Optional.of(
            "has another GUID for version "
                + number
                + ", which matters if records name their schema in a header");
      }
    }
    return target.versions().keySet().stream()
        .filter(number -> !source.versions().containsKey(number) && !target.isDeleted(number))
        .findFirst()
        .map(number -> "has a further version " + number);
  }

  private Optional<String> settingDifference(String name) {
    if (!hasConfig(name)) {
      return Optional.of(
          "has the config %s instead of %s"
              .formatted(present.scope(name).config(), wanted.scope(name).config()));
    }
    return hasMode(name)
        ? Optional.empty()
        : Optional.of(
            "has the mode '%s' instead of '%s'"
                .formatted(present.scope(name).mode(), wanted.scope(name).mode()));
  }

  /** A registry may show the inherited fields among a subject's own. */
  boolean hasConfig(String name) {
    ObjectNode source = wanted.scope(name).config();
    ObjectNode target = present.scope(name).config();
    if (!Contexts.isContext(name) && source.isEmpty() != target.isEmpty()) {
      return false;
    }
    ObjectNode inherited = present.scope(Contexts.of(name)).config();
    return inherited.deepCopy().setAll(source).equals(inherited.deepCopy().setAll(target));
  }

  boolean hasMode(String name) {
    String mode = wanted.scope(name).mode();
    return mode.equals(present.scope(name).mode()) || (mode.isEmpty() && Contexts.isContext(name));
  }

  private boolean isSame(String subject, JsonNode source, JsonNode target) {
    return identity(subject, source).equals(identity(subject, target))
        && (source.path("schema").equals(target.path("schema"))
            || wanted.normalized(subject, source).equals(present.normalized(subject, target)));
  }

  /** Returns all of a version that its id stands for, except for the text. */
  private static List<Object> identity(String subject, JsonNode version) {
    return List.of(
        version.path("id").asInt(),
        version.path("schemaType").asText("AVRO"),
        Set.copyOf(RegistrySnapshot.references(subject, version)),
        withoutDefaults(version.path("metadata")),
        withoutDefaults(version.path("ruleSet")));
  }

  /** Registries differ in whether they print what is null, empty or false. */
  private static Object withoutDefaults(JsonNode value) {
    if (value.isTextual() || value.isNumber() || value.booleanValue()) {
      return value;
    }
    if (value.isArray() && !value.isEmpty()) {
      return value.valueStream().map(RegistryDiff::withoutDefaults).toList();
    }
    Map<String, Object> fields = new HashMap<>();
    value.forEachEntry((name, field) -> fields.put(name, withoutDefaults(field)));
    fields.values().removeIf(Map.of()::equals);
    return fields;
  }
}
