package io.castellan.server.ops.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.json.JsonMappers;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the subjects with rules of Confluent's client-side encryption. A disabled rule or a
 * soft-deleted version counts too, because older records may have been written under it.
 */
public final class EncryptedSubjects {
  private final Map<JsonNode, String> subjectsByKey = new HashMap<>();

  public static SortedSet<String> of(RegistrySnapshot registry) {
    SortedSet<String> subjects = new TreeSet<>(registry.subjects());
    subjects.removeIf(name ->
        registry.scope(name).versions().values().stream().noneMatch(EncryptedSubjects::encrypts));
    return subjects;
  }

  /** Takes the next record of a registry's topic. */
  public void onRecord(String key, @Nullable String value) {
    JsonNode id = JsonMappers.readOrMissing(JsonMappers.STRICT, key);
    if (value != null
        && value.contains("ENCRYPT")
        && encrypts(JsonMappers.readOrMissing(JsonMappers.STRICT, value))) {
      subjectsByKey.put(id, id.path("subject").asText());
    } else {
      subjectsByKey.remove(id);
    }
  }

  public SortedSet<String> subjects() {
    return new TreeSet<>(subjectsByKey.values());
  }

  private static boolean encrypts(JsonNode version) {
    return version
        .path("ruleSet")
        .valueStream()
        .flatMap(JsonNode::valueStream)
        .anyMatch(rule -> rule.path("type").asText().matches("ENCRYPT(_PAYLOAD)?"));
  }
}
