package io.castellan.server.console.amqp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.ops.client.ApiValue;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Converts arguments, headers and policy definitions to and from the text of a form. A value is
 * typed as in JSON, but a string needs quotes only if it would otherwise be read as JSON.
 */
final class FieldTables {

  private FieldTables() {}

  static Map<String, JsonNode> parse(Map<String, String> texts) {
    Map<String, JsonNode> table = new LinkedHashMap<>();
    texts.forEach((name, text) -> table.put(name, parse(text)));
    return table;
  }

  private static JsonNode parse(String text) {
    JsonNode json = JsonMappers.readOrMissing(JsonMappers.STRICT, text);
    return json.isMissingNode() ? TextNode.valueOf(text) : json;
  }

  static Map<String, String> format(ApiValue table) {
    Map<String, String> texts = new TreeMap<>();
    for (Map.Entry<String, JsonNode> field : table.json().properties()) {
      JsonNode value = field.getValue();
      boolean isPlain =
          value.isTextual() && !value.asText().isEmpty() && parse(value.asText()).equals(value);
      texts.put(field.getKey(), isPlain ? value.asText() : value.toString());
    }
    return texts;
  }
}
