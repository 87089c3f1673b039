package io.castellan.compat.deployment;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;

/** A value in a YAML or JSON document. A missing value reads as an empty list or map. */
record YamlNode(@Nullable Object value) {
  static List<YamlNode> parseAll(String text) {
    List<YamlNode> documents = new ArrayList<>();
    new Yaml().loadAll(text).forEach(document -> documents.add(new YamlNode(document)));
    return documents;
  }

  static YamlNode parse(String text) {
    return new YamlNode(new Yaml().load(text));
  }

  YamlNode get(String... path) {
    Object current = value;
    for (String key : path) {
      current = current instanceof Map<?, ?> map ? map.get(key) : null;
    }
    return new YamlNode(current);
  }

  boolean exists() {
    return value != null;
  }

  String text() {
    return Objects.requireNonNull(value, "The YAML value is missing").toString();
  }

  List<YamlNode> items() {
    return value instanceof List<?> list ? list.stream().map(YamlNode::new).toList() : List.of();
  }

  List<String> texts() {
    return items().stream().map(YamlNode::text).toList();
  }

  Map<String, YamlNode> entries() {
    Map<String, YamlNode> entries = new LinkedHashMap<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((key, entry) -> entries.put(key.toString(), new YamlNode(entry)));
    }
    return entries;
  }
}
