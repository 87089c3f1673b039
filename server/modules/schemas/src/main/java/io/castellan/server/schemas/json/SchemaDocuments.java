package io.castellan.server.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A schema and its references, with each {@code $ref} resolved. A URI is only a name here: nothing
 * is read from the network or from a file.
 */
final class SchemaDocuments {
  /** The base of a document that has no {@code $id}. */
  static final String ROOT_URI = "schema://registry/root";

  private static final String META_SCHEMAS = "https?://json-schema\\.org/.*";

  /** A schema that has a URI of its own: a document, or a part of one with an {@code $id}. */
  private record Resource(
      String uri, JsonNode node, boolean refHidesSiblings, Map<String, JsonNode> anchors) {}

  private final JsonNode root;
  private final Map<String, Resource> byUri = new HashMap<>();
  private final Map<String, Resource> byName = new HashMap<>();
  private final IdentityHashMap<JsonNode, Resource> scopes = new IdentityHashMap<>();
  private final IdentityHashMap<JsonNode, JsonNode> targets = new IdentityHashMap<>();

  SchemaDocuments(String text, Map<String, String> references) {
    Resource main = load(ROOT_URI, text);
    root = main.node();
    references.forEach((name, reference) ->
        byName.put(name, load(resolve(main.uri(), withoutFragment(name)), reference)));
    link();
  }

  JsonNode root() {
    return root;
  }

  /** Returns the schema that the {@code $ref} in this one names, if it has one. */
  @Nullable JsonNode target(JsonNode schema) {
    return targets.get(schema);
  }

  /** Up to draft 7, the keywords beside a {@code $ref} have no effect. */
  boolean isOnlyRef(JsonNode schema) {
    return schema.has("$ref") && scope(schema).refHidesSiblings();
  }

  /** Returns the schema that a {@code $ref} was resolved to under this URI. */
  @Nullable JsonNode find(String uri) {
    Resource resource = byUri.get(uri);
    if (resource == null) {
      // The validator resolves against a base such as a URN in its own way.
      resource =
          byName.entrySet().stream()
              .filter(entry -> uri.endsWith(entry.getKey()))
              .max(Comparator.comparingInt(entry -> entry.getKey().length()))
              .map(Map.Entry::getValue)
              .orElse(null);
    }
    return resource == null ? null : resource.node();
  }

  static boolean isMetaSchema(String uri) {
    return uri.matches(META_SCHEMAS);
  }

  private Resource load(String uri, String text) {
    JsonNode node = Keywords.schema("#", SchemaJson.parseSchema(text));
    String draft = node.path("$schema").asText();
    Resource document =
        new Resource(
            uri, node, !draft.contains("2019-09") && !draft.contains("2020-12"), new HashMap<>());
    index(node, document, draft.contains("draft-04") ? "id" : "$id");
    document = scopes.getOrDefault(node, document);
    byUri.putIfAbsent(uri, document);
    return document;
  }

  private void index(JsonNode node, Resource outer, String idKeyword) {
    Resource scope = outer;
    String id = node.path(idKeyword).isTextual() ? node.path(idKeyword).textValue() : "";
    if (!withoutFragment(id).isEmpty()) {
      scope =
          new Resource(
              resolve(outer.uri(), withoutFragment(id)),
              node,
              outer.refHidesSiblings(),
              new HashMap<>());
      byUri.putIfAbsent(scope.uri(), scope);
    }
    for (String anchor :
        List.of(
            fragment(id), node.path("$anchor").asText(), node.path("$dynamicAnchor").asText())) {
      if (!anchor.isEmpty()) {
        scope.anchors().putIfAbsent(anchor, node);
      }
    }
    if (node.has("$ref") || !id.isEmpty()) {
      scopes.put(node, scope);
    }
    for (JsonNode child : node) {
      index(child, scope, idKeyword);
    }
  }

  /** Checks the schemas that the root can reach. Unused definitions may be anything. */
  private void link() {
    Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Deque<JsonNode> pending = new ArrayDeque<>(List.of(root));
    while (!pending.isEmpty()) {
      JsonNode schema = pending.remove();
      if (seen.add(schema)) {
        Keywords.check(schema, pending::add);
        if (schema.has("$ref")) {
          JsonNode target = follow(schema.get("$ref").asText(), scope(schema));
          targets.put(schema, target);
          pending.add(target);
        }
      }
    }
  }

  private JsonNode follow(String ref, Resource scope) {
    String name = withoutFragment(ref);
    Resource resource = scope;
    if (!name.isEmpty()) {
      String uri = resolve(scope.uri(), name);
      resource = byUri.getOrDefault(uri, byName.get(name));
      if (resource == null && isMetaSchema(uri)) {
        return BooleanNode.TRUE;
      }
      if (resource == null) {
        throw new InvalidSchemaException(
            "No reference is named \""
                + name
                + "\". A $ref is never fetched: register its schema, and add it to the references");
      }
      byUri.putIfAbsent(uri, resource);
    }
    String fragment = fragment(ref);
    JsonNode target =
        fragment.isEmpty() || fragment.startsWith("/")
            ? resource.node().at(fragment)
            : resource.anchors().get(fragment);
    if (target == null || target.isMissingNode()) {
      throw new InvalidSchemaException("The $ref \"" + ref + "\" points to nothing");
    }
    return Keywords.schema(ref, target);
  }

  private Resource scope(JsonNode schema) {
    return Objects.requireNonNull(scopes.get(schema));
  }

  private static String resolve(String base, String name) {
    String uri;
    try {
      uri = new URI(base).resolve(new URI(name)).toString();
    } catch (URISyntaxException e) {
      uri = name;
    }
    if (uri.length() > SchemaLimits.MAX_NAME_CHARS) {
      throw new InvalidSchemaException(
          "A URI has more than " + SchemaLimits.MAX_NAME_CHARS + " characters: " + uri);
    }
    return uri;
  }

  private static String withoutFragment(String uri) {
    return uri.contains("#") ? uri.substring(0, uri.indexOf('#')) : uri;
  }

  private static String fragment(String uri) {
    String fragment = uri.contains("#") ? uri.substring(uri.indexOf('#') + 1) : "";
    if (fragment.length() > 8 * SchemaLimits.MAX_NAME_CHARS) {
      throw new InvalidSchemaException("A JSON pointer is too long: " + fragment);
    }
    try {
      return URLDecoder.decode(fragment.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return fragment;
    }
  }
}
