package io.castellan.server.auth.oauth;

import com.jayway.jsonpath.Configuration;
import com.jayway.jsonpath.JsonPath;
import com.jayway.jsonpath.Option;
import com.jayway.jsonpath.spi.json.JacksonJsonNodeJsonProvider;
import com.jayway.jsonpath.spi.json.JacksonJsonProvider;
import com.jayway.jsonpath.spi.json.JsonProvider;
import com.jayway.jsonpath.spi.mapper.JacksonMappingProvider;
import io.castellan.server.config.ConfigException;
import io.castellan.server.json.JsonMappers;
import java.util.Map;
import org.jose4j.json.JsonUtil;
import org.jspecify.annotations.Nullable;

/**
 * A JsonPath expression over a token's claims, in Jayway's dialect as in Strimzi. Thread-safe.
 *
 * <p>The library's results depend on the document model, for example for an index beyond the end of
 * an array. So the models are Strimzi's: Jackson's tree for a condition, and maps for a value.
 */
final class ClaimQuery {
  private static final Configuration TREE =
      lenient(new JacksonJsonNodeJsonProvider(JsonMappers.DEFAULT));
  private static final Configuration MAPS = lenient(new JacksonJsonProvider(JsonMappers.DEFAULT));

  /** Compiled for each token, because a compiled path remembers the arguments of its functions. */
  private final String path;

  /**
   * Checks the syntax of a path.
   *
   * @throws ConfigException naming the option
   */
  ClaimQuery(String option, String path) {
    this.path = path;
    try {
      JsonPath.compile(path);
    } catch (RuntimeException | StackOverflowError e) {
      throw new ConfigException(option + " is not valid JsonPath: " + e.getMessage());
    }
  }

  /** Returns a condition in which {@code @} is the claims, for {@link #matches}. */
  static ClaimQuery filter(String option, String condition) {
    return new ClaimQuery(option, "$[*][?(" + condition + ")]");
  }

  @Nullable Object read(Map<String, Object> claims) {
    return JsonPath.compile(path).read(JsonUtil.toJson(claims), MAPS);
  }

  boolean matches(Map<String, Object> claims) {
    Object found = JsonPath.compile(path).read(JsonUtil.toJson(Map.of("token", claims)), TREE);
    return TREE.jsonProvider().isArray(found) && TREE.jsonProvider().length(found) == 1;
  }

  private static Configuration lenient(JsonProvider model) {
    return Configuration.builder()
        .jsonProvider(model)
        .mappingProvider(new JacksonMappingProvider(JsonMappers.DEFAULT))
        .options(Option.SUPPRESS_EXCEPTIONS)
        .build();
  }
}
