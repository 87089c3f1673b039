package io.castellan.server.schemas.registry.core;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.TagEditor.EntityType;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The changes that a request makes to the tags in a schema's text. Encryption rules find their
 * fields by tag, so a change that names no field, or several, fails.
 */
public final class SchemaTags {
  private record Entity(EntityType type, String path) {}

  /** A leading dot, and the branches in JSON Schema, which Confluent's registry numbers its way. */
  private static final Pattern SKIPPED = Pattern.compile("^\\.|\\b(all|any|one)of\\.\\d+\\.");

  private final Map<Entity, Set<String>> added;
  private final Map<Entity, Set<String>> removed;
  private final Set<Entity> found = new HashSet<>();
  private final Set<Entity> changed = new HashSet<>();

  SchemaTags(JsonNode request) {
    added = read(request, "schemaTagsToAdd");
    removed = read(request, "schemaTagsToRemove");
  }

  private static Map<Entity, Set<String>> read(JsonNode request, String field) {
    String error =
        field
            + " must be a list. Each item needs tags, and a schemaEntity with an entityPath and the"
            + " entityType sr_record or sr_field";
    if (request.hasNonNull(field) && !request.path(field).isArray()) {
      throw new InvalidSchemaException(error);
    }
    Map<Entity, Set<String>> result = new LinkedHashMap<>();
    for (JsonNode item : request.path(field)) {
      String type = item.at("/schemaEntity/entityType").asText().toUpperCase(Locale.ROOT);
      if (!type.matches("SR_(RECORD|FIELD)") || !ContractValidator.isList(item.path("tags"))) {
        throw new InvalidSchemaException(error);
      }
      String path = SKIPPED.matcher(item.at("/schemaEntity/entityPath").asText()).replaceAll("");
      add(
          result,
          new Entity(EntityType.valueOf(type), path),
          item.path("tags").valueStream().map(JsonNode::asText).toList());
    }
    return result;
  }

  private static void add(Map<Entity, Set<String>> to, Entity entity, List<String> tags) {
    if (!tags.isEmpty()) {
      to.computeIfAbsent(entity, key -> new LinkedHashSet<>()).addAll(tags);
    }
  }

  private static void collect(ParsedSchema schema, Map<Entity, Set<String>> to) {
    schema.retag((type, paths, tags) -> {
      add(to, new Entity(type, paths.get(0)), tags);
      return tags;
    });
  }

  /** Lists in a response the records and fields that have one of some tags, or with * any. */
  public static void describe(
      RegistryState state, Version version, List<String> wanted, ObjectNode view) {
    Map<Entity, Set<String>> all = new LinkedHashMap<>();
    if (version.schema().mayHaveTags()) {
      collect(new ResolvingParser(state).parse(version), all);
    }
    all.forEach((entity, tags) -> {
      if (wanted.contains("*") || !Collections.disjoint(tags, wanted)) {
        ObjectNode item = view.withArrayProperty("schemaTags").addObject();
        item.putObject("schemaEntity")
            .put("entityPath", entity.path)
            .put("entityType", entity.type.name().toLowerCase(Locale.ROOT));
        item.set("tags", RegistryJson.of(tags));
      }
    });
  }

  boolean isEmpty() {
    return added.isEmpty() && removed.isEmpty();
  }

  /** Also adds the tags of an earlier version. */
  void inherit(ParsedSchema earlier) {
    collect(earlier, added);
  }

  /** Returns a schema's text with the changes. Call it once. */
  String applyTo(ParsedSchema schema) {
    String text = schema.retag(this::edit);
    for (Map<Entity, Set<String>> changes : List.of(added, removed)) {
      for (Entity entity : changes.keySet()) {
        if (!found.contains(entity)) {
          throw misplaced(entity, "nothing");
        }
      }
    }
    return text;
  }

  private List<String> edit(EntityType type, List<String> paths, List<String> old) {
    Set<String> tags = new LinkedHashSet<>(old);
    List<Entity> named =
        paths.stream()
            .map(path -> new Entity(type, path))
            .filter(entity -> added.containsKey(entity) || removed.containsKey(entity))
            .toList();
    named.forEach(entity -> tags.addAll(added.getOrDefault(entity, Set.of())));
    named.forEach(entity -> tags.removeIf(removed.getOrDefault(entity, Set.of())::contains));
    boolean same = tags.equals(Set.copyOf(old));
    for (Entity entity : named) {
      if (!same) {
        changed.add(entity);
      }
      if (!found.add(entity) && changed.contains(entity)) {
        throw misplaced(entity, "several places");
      }
    }
    return same ? old : List.copyOf(tags);
  }

  private static InvalidSchemaException misplaced(Entity entity, String what) {
    return new InvalidSchemaException(
        "Cannot set the tags of '%s', because as an %s that path names %s in the schema"
            .formatted(
                SchemaLimits.abbreviate(entity.path),
                entity.type.name().toLowerCase(Locale.ROOT),
                what));
  }
}
