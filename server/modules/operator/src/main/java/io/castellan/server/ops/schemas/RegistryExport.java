package io.castellan.server.ops.schemas;

import static io.castellan.server.ops.schemas.RegistryClient.path;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.net.BlockingTaskThreadPools;
import io.castellan.server.ops.schemas.RegistrySnapshot.Scope;
import io.castellan.server.schemas.registry.core.Contexts;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a whole registry. It asks subject by subject, because not every registry lists all schemas,
 * and none lists the settings.
 */
public final class RegistryExport {
  private static final Executor READERS = BlockingTaskThreadPools.pool("registry-export", 4);
  private static final List<String> FIELDS =
      List.of("id", "guid", "schemaType", "references", "metadata", "ruleSet", "schema");

  private final RegistryConnection registry;

  /** A comparison holds two registries, and a backup one with its JSON. */
  private final AtomicLong charsLeft = new AtomicLong(Runtime.getRuntime().maxMemory() / 8);

  private RegistryExport(RegistryConnection registry) {
    this.registry = registry;
  }

  /**
   * Returns what the user may see.
   *
   * @param onUnread gets each subject or context that is left out, and the reason
   * @throws OperationException if the registry as a whole cannot be read
   */
  public static RegistrySnapshot read(
      RegistryConnection registry, BiConsumer<String, String> onUnread) {
    var export = new RegistryExport(registry);
    Set<String> subjects = export.list("/subjects?deleted=true", JsonNode::asText, name -> {});
    Map<String, CompletableFuture<Scope>> pending = new TreeMap<>();
    for (String name : export.withOtherScopes(subjects)) {
      pending.put(
          name,
          CompletableFuture.supplyAsync(
              () -> export.scope(name, subjects.contains(name)), READERS));
    }
    SortedMap<String, Scope> scopes = new TreeMap<>();
    try {
      pending.forEach((name, scope) -> {
        try {
          scopes.put(name, ClusterClient.await(scope));
        } catch (OperationException e) {
          if (e.isServerFault()) {
            throw e;
          }
          onUnread.accept(name, e.getMessage());
        }
      });
    } finally {
      pending.values().forEach(scope -> scope.cancel(false));
    }
    return new RegistrySnapshot(scopes);
  }

  /** Adds the contexts, and the aliases, which have a config and no versions. */
  private Set<String> withOtherScopes(Set<String> subjects) {
    Set<String> names = new HashSet<>(subjects);
    try {
      list(
          "/schemas?latestOnly=true&aliases=true&subjectPrefix=:*:&limit=50",
          each -> each.path("subject").asText(),
          each -> each.path("aliases").forEach(alias -> names.add(alias.asText())));
    } catch (OperationException e) {
      if (e.isServerFault()) {
        throw e;
      }
      // A registry without this route has no aliases.
    }
    names.addAll(names.stream().map(Contexts::of).toList());
    names.add("");
    return names;
  }

  /**
   * Reads pages until one has nothing new, since a registry may cut a list or ignore the offset.
   */
  private Set<String> list(
      String path, Function<JsonNode, String> nameOf, Consumer<JsonNode> onItem) {
    Set<String> names = new HashSet<>();
    int offset = 0;
    JsonNode page;
    do {
      page = registry.newClient().call("GET", path + "&offset=" + offset, "");
      if (!page.isArray()) {
        throw OperationException.badResponse(
            registry + " does not respond as a schema registry does.");
      }
      page.forEach(onItem);
      offset += page.size();
    } while (names.addAll(page.valueStream().map(nameOf).toList()));
    return names;
  }

  private Scope scope(String name, boolean hasVersions) {
    RegistryClient client = registry.newClient();
    String suffix =
        name.isEmpty()
            ? ""
            : path(name) + (Contexts.isContext(name) ? "?defaultToGlobal=true" : "");
    ObjectNode config = object(client.find("/config" + suffix, null));
    config.properties().removeIf(field -> field.getValue().isNull());
    if (hasVersions && !config.path("alias").asText().isEmpty()) {
      throw OperationException.conflict("Its alias hides its own versions.");
    }
    return new Scope(
        hasVersions ? versions(client, name) : new TreeMap<>(),
        config,
        object(client.find("/mode" + suffix, null)).path("mode").asText());
  }

  private SortedMap<Integer, ObjectNode> versions(RegistryClient client, String subject) {
    String path = path("subjects", subject, "versions");
    // In this order, a version that is registered meanwhile is not taken for a deleted one.
    Set<Integer> all = numbers(client.call("GET", path + "?deleted=true", ""));
    Set<Integer> live = numbers(client.find(path, null));
    SortedMap<Integer, ObjectNode> versions = new TreeMap<>();
    for (int number : all) {
      ObjectNode version =
          object(client.call("GET", path + "/" + number + "?deleted=true", "")).retain(FIELDS);
      if (!version.path("id").isInt() || !version.path("schema").isTextual()) {
        throw OperationException.conflict("Version " + number + " has no id or no schema.");
      } else if (charsLeft.addAndGet(-version.toString().length()) < 0) {
        throw OperationException.unavailable(
            "The schemas do not fit in the heap. Raise it, as with CASTELLAN_TOOL_OPTS=-Xmx2g.");
      }
      versions.put(number, live.contains(number) ? version : version.put("deleted", true));
    }
    return versions;
  }

  private static Set<Integer> numbers(@Nullable JsonNode list) {
    return list == null
        ? Set.of()
        : list.valueStream().map(JsonNode::asInt).collect(Collectors.toSet());
  }

  private static ObjectNode object(@Nullable JsonNode found) {
    return found instanceof ObjectNode object ? object : JsonMappers.object();
  }
}
