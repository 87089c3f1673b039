package io.castellan.server.amqp.ctl;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** The JSON of the tools' arguments and output. */
final class CliJson {

  private CliJson() {}

  static ArrayNode array() {
    return JsonMappers.DEFAULT.createArrayNode();
  }

  static ArrayNode array(Collection<String> texts) {
    ArrayNode array = array();
    texts.forEach(array::add);
    return array;
  }

  static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(element -> texts.add(element.asText()));
    return texts;
  }

  static JsonNode parse(String text) {
    try (JsonParser parser = JsonMappers.DEFAULT.createParser(text)) {
      JsonNode value = parser.nextToken() == null ? null : parser.readValueAsTree();
      if (value == null || parser.nextToken() != null) {
        throw new IOException("it must be one value");
      }
      return value;
    } catch (IOException e) {
      throw CliFailure.error(
          CliFailure.UNAVAILABLE,
          "Could not parse JSON document: "
              + (e instanceof JsonProcessingException json
                  ? json.getOriginalMessage()
                  : e.getMessage()));
    }
  }

  static String write(JsonNode value) {
    return value.isMissingNode() ? "null" : value.toString();
  }

  static String quote(String text) {
    return '"' + String.valueOf(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
  }
}
