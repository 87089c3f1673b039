package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.util.regex.Pattern;

/**
 * The software name and version that a client reports (KIP-511). Nothing else identifies a library:
 * many send the same requests, and users choose the client ID.
 *
 * @param name such as {@code apache-kafka-java}
 * @param version such as {@code 3.4.1}
 */
public record ClientSoftwareInfo(String name, String version) {
  /** Matches a valid software name or version. */
  public static final Pattern VALID_NAME_PATTERN =
      Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9\\-.]*[a-zA-Z0-9])?");

  /** A client that has not reported its software, named as in Apache Kafka. */
  public static final ClientSoftwareInfo UNKNOWN = new ClientSoftwareInfo("unknown", "unknown");

  private static final int MAX_LENGTH = 64;
  private static final int FIRST_VERSION_WITH_SOFTWARE_NAME = 3;

  /**
   * Returns the software that a request reports.
   *
   * @param request the request body, which is inspected only for ApiVersions
   */
  public static ClientSoftwareInfo of(RequestHeader header, Record request) {
    if (header.apiVersion() >= FIRST_VERSION_WITH_SOFTWARE_NAME
        && request instanceof ApiVersions.Request apiVersions
        && isValid(apiVersions.clientSoftwareName())
        && isValid(apiVersions.clientSoftwareVersion())) {
      return new ClientSoftwareInfo(
          apiVersions.clientSoftwareName(), apiVersions.clientSoftwareVersion());
    }
    return UNKNOWN;
  }

  private static boolean isValid(String text) {
    return text.length() <= MAX_LENGTH && VALID_NAME_PATTERN.matcher(text).matches();
  }
}
