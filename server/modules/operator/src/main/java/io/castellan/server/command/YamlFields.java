package io.castellan.server.command;

import static io.castellan.server.command.AdminOptions.require;

import io.castellan.server.config.ConfigException;
import io.castellan.server.failure.OperationException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** A YAML mapping. It keeps scalars as they are written, so that the names 007 and no stay text. */
final class YamlFields {
  private final Map<String, Node> fields = new LinkedHashMap<>();

  YamlFields(@Nullable Node node) {
    if (!(node instanceof MappingNode mapping)) {
      throw new ConfigException("Expected keys with values");
    }
    for (NodeTuple field : mapping.getValue()) {
      String key = scalar("A key", field.getKeyNode());
      require(fields.put(key, field.getValueNode()) == null, key + " is given twice");
    }
  }

  void allow(String... keys) {
    for (String key : fields.keySet()) {
      require(
          List.of(keys).contains(key), "Unknown key " + key + ". Use " + String.join(", ", keys));
    }
  }

  boolean has(String key) {
    Node value = fields.get(key);
    return value != null && !value.getTag().equals(Tag.NULL);
  }

  String text(String key) {
    require(fields.containsKey(key), key + " is missing");
    return scalar(key, fields.get(key));
  }

  /** Returns one of some words, the first of which is the default. */
  String choice(String key, String... words) {
    String word = fields.containsKey(key) ? text(key) : words[0];
    require(List.of(words).contains(word), key + " must be " + String.join(" or ", words));
    return word;
  }

  boolean flag(String key) {
    return choice(key, "false", "true").equals("true");
  }

  int count(String key, int max) {
    int count = text(key).matches("\\d{1,9}") ? Integer.parseInt(text(key)) : 0;
    require(count >= 1 && count <= max, key + " must be a number from 1 to " + max);
    return count;
  }

  /** Takes a single value for a list of one. */
  List<String> texts(String key) {
    return items(key).stream().map(item -> scalar(key, item)).toList();
  }

  Map<String, String> textsByKey(String key) {
    Map<String, String> texts = new LinkedHashMap<>();
    if (has(key)) {
      new YamlFields(fields.get(key))
          .fields.forEach((name, value) -> texts.put(name, scalar(name, value)));
    }
    return texts;
  }

  /** Reads each mapping of a list, and names it in an error. */
  void forEach(String key, Consumer<YamlFields> reader) {
    List<Node> items = has(key) ? items(key) : List.of();
    for (int i = 0; i < items.size(); i++) {
      try {
        reader.accept(new YamlFields(items.get(i)));
      } catch (ConfigException | OperationException e) {
        throw new ConfigException(key + "[" + i + "]: " + e.getMessage());
      }
    }
  }

  private List<Node> items(String key) {
    Node value = fields.get(key);
    return value instanceof SequenceNode list ? list.getValue() : Stream.ofNullable(value).toList();
  }

  private static String scalar(String what, @Nullable Node node) {
    if (node instanceof ScalarNode scalar) {
      return scalar.getValue();
    }
    throw new ConfigException(what + " must be a single value");
  }
}
