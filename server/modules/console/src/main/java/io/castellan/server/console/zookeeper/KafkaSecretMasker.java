package io.castellan.server.console.zookeeper;

import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.failure.OperationException;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.json.JsonMappers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Masks the secrets that Kafka stores in znodes. It recognizes those znodes under any chroot,
 * because other Kafka clusters may share the ensemble.
 */
final class KafkaSecretMasker {
  /** What is shown in place of a secret. */
  static final String MASK = "[hidden]";

  private static final byte[] MASK_BYTES = MASK.getBytes(StandardCharsets.UTF_8);
  private static final String USERS = "/config/users/";
  private static final String BROKERS = "/config/brokers/";
  private static final String TOKENS = "/delegation_token/";
  private static final Pattern QUOTA_VALUE = Pattern.compile("[0-9.E+-]{1,30}");

  private static final ObjectMapper JSON =
      JsonMappers.strict(JsonFactories.limited(limits -> limits.maxTokenCount(10_000)))
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .build();

  private KafkaSecretMasker() {}

  private static boolean mayHoldSecrets(String path) {
    return path.contains(USERS) || path.contains(BROKERS) || path.contains(TOKENS);
  }

  /** Returns a znode's data with its secrets masked, or null if the data contains no secrets. */
  static byte @Nullable [] mask(String path, byte[] data) {
    if (data.length == 0 || !mayHoldSecrets(path)) {
      return null;
    }
    JsonNode document = path.contains(TOKENS) ? null : parse(data);
    if (document == null
        || document.size() != 2
        || !document.path("version").isInt()
        || !(document.path("config") instanceof ObjectNode config)) {
      return MASK_BYTES.clone();
    }
    boolean masked = false;
    for (Map.Entry<String, JsonNode> entry : config.properties()) {
      boolean isPublic =
          path.contains(USERS)
              ? QUOTA_VALUE.matcher(entry.getValue().asText()).matches()
              : isPublicBrokerKey(entry.getKey());
      if (!isPublic) {
        entry.setValue(TextNode.valueOf(MASK));
        masked = true;
      }
    }
    return masked ? document.toString().getBytes(StandardCharsets.UTF_8) : null;
  }

  private static @Nullable JsonNode parse(byte[] data) {
    try {
      return JSON.readTree(data);
    } catch (IOException notJson) {
      return null;
    }
  }

  /**
   * Returns whether the value of a broker config key may be shown. As in DescribeConfigs, an
   * unknown key is treated as sensitive.
   */
  private static boolean isPublicBrokerKey(String name) {
    String withoutListener = name.replaceFirst("^listener\\.name\\.[^.]+\\.", "");
    ConfigKey key = ConfigTable.broker().find(withoutListener);
    if (key == null && !withoutListener.equals(name)) {
      String withoutMechanism = withoutListener.substring(withoutListener.indexOf('.') + 1);
      key = ConfigTable.broker().find(withoutMechanism);
    }
    return key != null && !key.isSensitive();
  }

  /**
   * Rejects data that contains the placeholder for a masked secret, because writing it would
   * overwrite the real secret.
   */
  static void requireUnmasked(String path, byte[] data) {
    if (mayHoldSecrets(path) && new String(data, StandardCharsets.UTF_8).contains(MASK)) {
      throw OperationException.badRequest(
          "The data contains "
              + MASK
              + ", which would overwrite a secret. Change credentials and"
              + " broker configs through Kafka, for example with castellan config.");
    }
  }
}
