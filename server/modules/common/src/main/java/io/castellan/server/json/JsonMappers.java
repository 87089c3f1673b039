package io.castellan.server.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.UncheckedIOException;

/** Jackson's mappers and trees. Any use of this class loads databind. */
public final class JsonMappers {
  /** Has Jackson's defaults, and so ignores text after the first value. Never reconfigure it. */
  public static final ObjectMapper DEFAULT = new ObjectMapper();

  /** Like {@link #DEFAULT}, but text after the first value is an error. */
  public static final ObjectReader STRICT =
      DEFAULT.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private JsonMappers() {}

  /** Starts a mapper like {@link #DEFAULT}. The factory must be new, as the mapper changes it. */
  public static JsonMapper.Builder lenient(JsonFactory factory) {
    return JsonMapper.builder(factory);
  }

  /** Like {@link #lenient}, but text after the first value is an error. */
  public static JsonMapper.Builder strict(JsonFactory factory) {
    return lenient(factory).enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  }

  public static ObjectNode object() {
    return DEFAULT.createObjectNode();
  }

  /** Returns a missing node if the text is empty, is not JSON or exceeds the reader's limits. */
  public static JsonNode readOrMissing(ObjectReader reader, String text) {
    try {
      return reader.readTree(text);
    } catch (JsonProcessingException notJson) {
      return MissingNode.getInstance();
    }
  }

  /** Returns compact UTF-8, with escapes for text that is not valid Unicode. */
  public static byte[] bytes(JsonNode value) {
    try {
      return DEFAULT.writeValueAsBytes(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
