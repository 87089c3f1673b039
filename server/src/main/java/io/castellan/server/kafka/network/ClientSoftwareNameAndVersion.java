package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The client's software name and version, as reported (KIP-511) or as guessed from its first
 * request.
 *
 * @param name such as {@code apache-kafka-java}
 * @param version such as {@code 3.4.1}; a guess starts with {@code ~}
 */
public record ClientSoftwareNameAndVersion(String name, String version) {
  /** Matches a valid software name or version. */
  public static final Pattern VALID_NAME_PATTERN =
      Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9\\-.]*[a-zA-Z0-9])?");

  private static final String JAVA = "apache-kafka-java";
  private static final String UNKNOWN_NAME = "unknown";

  /**
   * The placeholder for a client whose software is not known yet, because its first request has not
   * been read.
   */
  public static final ClientSoftwareNameAndVersion UNKNOWN =
      new ClientSoftwareNameAndVersion(UNKNOWN_NAME, "");

  private static final int MAX_LENGTH = 64;
  private static final int FIRST_VERSION_WITH_SOFTWARE_NAME = 3;

  /** Matches the default client ID of kafka-python. */
  private static final Pattern KAFKA_PYTHON = Pattern.compile("kafka-python-(\\d[\\d.]{0,31}+).*");

  /**
   * Identifies the client software from a request.
   *
   * @param request the request body, which is inspected only for ApiVersions
   */
  public static ClientSoftwareNameAndVersion of(RequestHeader header, Record request) {
    if (header.apiVersion() >= FIRST_VERSION_WITH_SOFTWARE_NAME
        && request instanceof ApiVersions.Request apiVersions
        && isValid(apiVersions.clientSoftwareName())
        && isValid(apiVersions.clientSoftwareVersion())) {
      return new ClientSoftwareNameAndVersion(
          apiVersions.clientSoftwareName(), apiVersions.clientSoftwareVersion());
    }
    return guess(header);
  }

  private static boolean isValid(String text) {
    return text.length() <= MAX_LENGTH && VALID_NAME_PATTERN.matcher(text).matches();
  }

  private static ClientSoftwareNameAndVersion guess(RequestHeader header) {
    String clientId = header.clientId() == null ? "" : header.clientId();
    String lower = clientId.toLowerCase(Locale.ROOT);
    Matcher python = KAFKA_PYTHON.matcher(lower);
    if (python.matches()) {
      return new ClientSoftwareNameAndVersion("kafka-python", "~" + python.group(1));
    }
    for (String library : new String[] {"rdkafka", "sarama", "kafkajs", "kafka-node", "franz-go"}) {
      if (lower.startsWith(library)) {
        return new ClientSoftwareNameAndVersion(
            library.equals("rdkafka") ? "librdkafka" : library, "~");
      }
    }
    if (header.apiKey() != ApiKey.API_VERSIONS) {
      // Clients from Kafka 0.10 onwards send ApiVersions as their first request. This client did
      // not, so it is presumably older.
      return new ClientSoftwareNameAndVersion(UNKNOWN_NAME, "~before-0.10");
    }
    return switch (header.apiVersion()) {
      case 1 -> new ClientSoftwareNameAndVersion(JAVA, "~0.11-1.1");
      case 2 -> new ClientSoftwareNameAndVersion(JAVA, "~2.0-2.3");
      // The client library cannot be identified, because many libraries send ApiVersions version 0.
      default -> new ClientSoftwareNameAndVersion(UNKNOWN_NAME, "~0.10");
    };
  }
}
