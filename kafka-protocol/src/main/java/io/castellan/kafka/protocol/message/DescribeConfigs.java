package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Until;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns configs with their sources and synonyms.
 *
 * <p>API key 32, versions 0 to 4, flexible since version 4. Sent by admin and other clients.
 */
public final class DescribeConfigs {

  private DescribeConfigs() {}

  /**
   * The DescribeConfigs request.
   *
   * @param includeSynonyms whether to include each config's synonyms
   * @param includeDocumentation whether to include each config's documentation
   */
  @Api(ApiKey.DESCRIBE_CONFIGS)
  public record Request(
      List<Resource> resources,
      @Since(1) boolean includeSynonyms,
      @Since(3) boolean includeDocumentation) {

    /**
     * The per-resource data of the DescribeConfigs request.
     *
     * @param resourceType the resource type code
     * @param configurationKeys the config keys to describe, or null for all
     */
    public record Resource(
        byte resourceType, String resourceName, @Nullable List<String> configurationKeys) {}
  }

  /**
   * The DescribeConfigs response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param results one result per requested item
   */
  @Api(ApiKey.DESCRIBE_CONFIGS)
  public record Response(int throttleTimeMs, List<Result> results) {

    /**
     * The configs of one resource.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param resourceType the resource type code
     */
    public record Result(
        short errorCode,
        @Nullable String errorMessage,
        byte resourceType,
        String resourceName,
        List<ResourceResult> configs) {}

    /**
     * A config entry in the DescribeConfigs response.
     *
     * @param value the config value, or null if it is unset or sensitive
     * @param readOnly whether the config cannot be updated dynamically
     * @param isDefault whether the config has its default value
     * @param configSource the config source code
     * @param isSensitive whether the value is sensitive and therefore omitted
     * @param synonyms the config's synonyms, in order of precedence
     * @param configType the config's data type code
     * @param documentation the config's documentation, or null
     */
    public record ResourceResult(
        String name,
        @Nullable String value,
        boolean readOnly,
        @Until(1) boolean isDefault,
        @Since(1) @Ignorable @Default("-1") byte configSource,
        boolean isSensitive,
        @Since(1) @Ignorable List<Synonym> synonyms,
        @Since(3) @Ignorable byte configType,
        @Since(3) @Ignorable @Nullable String documentation) {}

    /**
     * A config synonym: a value that applies if those with higher precedence are removed.
     *
     * @param value the config value, or null if it is unset or sensitive
     * @param source the config source code
     */
    public record Synonym(String name, @Nullable String value, byte source) {}
  }
}
