package io.castellan.server.command;

import static io.castellan.server.command.AdminOptions.require;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigNameTypoSuggester;
import io.castellan.server.failure.OperationException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** A YAML mapping. It keeps scalars as they are written, so that the names 007 and no stay text. */
final class YamlFields {
  private static final int MAX_MERGE_DEPTH = 50;
  private static final Set<Tag> SCALAR_TAGS =
      Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.TIMESTAMP, Tag.NULL, Tag.MERGE);

  /** Bounds what aliases expand to. Each key or value costs its length, and a little more. */
  private static final class Budget {
    private static final int NODE_COST = 16;
    private long left = 32 << 20;

    void spend(int chars) {
      left -= NODE_COST + chars;
      require(left >= 0, "The aliases expand to more than 32 MiB");
    }
  }

  private final Map<String, Node> fields = new LinkedHashMap<>();
  private final Budget budget;

  private YamlFields(@Nullable Node node, Budget budget, int depth) {
    this.budget = budget;
    if (!(node instanceof MappingNode mapping)) {
      throw new ConfigException("Expected keys with values");
    }
    require(depth <= MAX_MERGE_DEPTH, "<< includes itself, or is nested too deeply");
    budget.spend(0);
    List<Node> merged = List.of();
    for (NodeTuple field : mapping.getValue()) {
      String key = scalar("A key", field.getKeyNode());
      require(fields.put(key, field.getValueNode()) == null, key + " is given twice");
      if (field.getKeyNode().getTag().equals(Tag.MERGE)) {
        merged = items(key);
      }
    }
    if (!merged.isEmpty()) {
      fields.remove("<<");
    }
    // A mapping's own keys win, and then those of the earlier mappings.
    for (Node other : merged) {
      new YamlFields(other, budget, depth + 1).fields.forEach(fields::putIfAbsent);
    }
  }

  /** Returns the documents of a file that are not empty. */
  static List<YamlFields> parse(String text) {
    var options = new LoaderOptions();
    options.setMaxAliasesForCollections(Integer.MAX_VALUE); // The budget bounds them.
    var budget = new Budget();
    // JSON may be indented with tabs, and has none in its strings.
    String yaml = text.stripLeading().startsWith("{") ? text.replace('\t', ' ') : text;
    List<YamlFields> documents = new ArrayList<>();
    for (Node node : new Yaml(options).composeAll(new StringReader(yaml))) {
      if (!node.getTag().equals(Tag.NULL)) {
        documents.add(new YamlFields(node, budget, 0));
      }
    }
    return documents;
  }

  void allow(String... keys) {
    for (String key : fields.keySet()) {
      require(
          List.of(keys).contains(key), "Unknown key " + key + ". Use " + String.join(", ", keys));
    }
  }

  /**
   * Also allows keys that only hold anchors which the file's text uses, unless they look like a
   * misspelling.
   */
  void allowAnchorsAnd(String text, String... keys) {
    fields
        .entrySet()
        .removeIf(field ->
            !List.of(keys).contains(field.getKey())
                && (field.getKey().matches("(x-|\\.).*")
                    || (holdsAnchors(field.getValue(), text)
                        && ConfigNameTypoSuggester.nearest(field.getKey(), List.of(keys))
                            == null)));
    allow(keys);
  }

  private static boolean holdsAnchors(Node node, String text) {
    Predicate<Node> isUsed =
        each -> each.getAnchor() != null && text.contains("*" + each.getAnchor());
    List<Node> children =
        node instanceof MappingNode mapping
            ? mapping.getValue().stream().map(NodeTuple::getValueNode).toList()
            : node instanceof SequenceNode list ? list.getValue() : List.of();
    return isUsed.test(node)
        || (children.stream().anyMatch(isUsed)
            && children.stream().allMatch(child -> child.getAnchor() != null));
  }

  boolean has(String key) {
    Node value = fields.get(key);
    return value != null && !value.getTag().equals(Tag.NULL);
  }

  String text(String key) {
    require(fields.containsKey(key), key + " is missing");
    return value(key, fields.get(key));
  }

  /** Returns one of some words, the first of which is the default. */
  String choice(String key, String... words) {
    String word =
        fields.containsKey(key) ? scalar(key, fields.get(key)).toLowerCase(Locale.ROOT) : words[0];
    require(List.of(words).contains(word), key + " must be " + String.join(" or ", words));
    return word;
  }

  boolean flag(String key) {
    String word = fields.containsKey(key) ? scalar(key, fields.get(key)) : "false";
    require(isTrue(word) || word.matches("(?i)false|no|off"), key + " must be false or true");
    return isTrue(word);
  }

  int count(String key, int max) {
    String digits = setting(key, fields.get(key));
    int count = digits.matches("\\d{1,9}") ? Integer.parseInt(digits) : 0;
    require(count >= 1 && count <= max, key + " must be a number from 1 to " + max);
    return count;
  }

  /** Takes a single value for a list of one. */
  List<String> texts(String key) {
    return items(key).stream().map(item -> value(key, item)).toList();
  }

  /** Returns a mapping of config values as brokers read them. */
  Map<String, String> settings(String key) {
    Map<String, String> texts = new LinkedHashMap<>();
    if (has(key)) {
      var config = new YamlFields(fields.get(key), budget, 0);
      for (String name : config.fields.keySet()) {
        texts.put(
            name,
            String.join(
                ",", config.items(name).stream().map(item -> setting(name, item)).toList()));
      }
    }
    return texts;
  }

  /** Reads each mapping of a list, and names it in an error. */
  void forEach(String key, Consumer<YamlFields> reader) {
    List<Node> items = has(key) ? items(key) : List.of();
    for (int i = 0; i < items.size(); i++) {
      try {
        reader.accept(new YamlFields(items.get(i), budget, 0));
      } catch (ConfigException | OperationException e) {
        throw new ConfigException(key + "[" + i + "]: " + e.getMessage());
      }
    }
  }

  private List<Node> items(String key) {
    Node value = fields.get(key);
    return value instanceof SequenceNode list ? list.getValue() : Stream.ofNullable(value).toList();
  }

  private String setting(String key, @Nullable Node node) {
    String text = value(key, node);
    Tag tag = node == null ? Tag.STR : node.getTag();
    if (tag.equals(Tag.BOOL)) {
      return Boolean.toString(isTrue(text));
    }
    return tag.equals(Tag.INT) ? text.replace("_", "") : text;
  }

  private String value(String key, @Nullable Node node) {
    require(
        node == null || !node.getTag().equals(Tag.NULL),
        key
            + " has no value. Give it one, or leave it out. If null or ~ is the value, put it in quotes");
    return scalar(key, node);
  }

  private String scalar(String what, @Nullable Node node) {
    if (!(node instanceof ScalarNode scalar)) {
      throw new ConfigException(what + " must be a single value");
    } else if (!SCALAR_TAGS.contains(scalar.getTag())) {
      throw new ConfigException(
          what + " has the tag " + scalar.getTag() + ", which is not supported");
    }
    budget.spend(scalar.getValue().length());
    return scalar.getValue();
  }

  private static boolean isTrue(String word) {
    return word.matches("(?i)true|yes|on");
  }
}
