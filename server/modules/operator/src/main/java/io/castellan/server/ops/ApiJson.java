package io.castellan.server.ops;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import java.io.UncheckedIOException;

/**
 * The JSON mapper of the console's API and of {@code --json}. It serializes the components of a
 * Java record and no other properties.
 */
public final class ApiJson {
  /**
   * The maximum number of JSON tokens in a request body. It bounds the memory of the parsed tree,
   * which can be many times larger than the body.
   */
  private static final int MAX_TOKENS = 200_000;

  public static final ObjectMapper MAPPER =
      JsonMappers.strict(JsonFactories.limited(limits -> limits.maxTokenCount(MAX_TOKENS)))
          .visibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
          .build();

  private ApiJson() {}

  /** Returns a value as JSON text. */
  public static String write(Object value) {
    try {
      return MAPPER.writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
