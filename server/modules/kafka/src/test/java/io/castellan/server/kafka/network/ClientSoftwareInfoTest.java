package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.message.ApiVersions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClientSoftwareInfoTest {
  private static final ClientSoftwareInfo UNKNOWN = new ClientSoftwareInfo("unknown", "unknown");

  @Test
  void usesReportedSoftwareNameAndVersion() {
    assertEquals(
        new ClientSoftwareInfo("apache-kafka-java", "3.4.1"),
        of(ApiKey.API_VERSIONS, 3, "x", "apache-kafka-java", "3.4.1"));
  }

  @Test
  void clientThatReportsNothingIsUnknown() {
    for (int version = 0; version < 3; version++) {
      assertEquals(UNKNOWN, of(ApiKey.API_VERSIONS, version, "my-app", "", ""));
    }
    assertEquals(UNKNOWN, of(ApiKey.API_VERSIONS, 0, "rdkafka", "", ""));
    assertEquals(UNKNOWN, of(ApiKey.METADATA, 0, null, "", ""));
  }

  @Test
  void ignoresInvalidSoftwareNames() {
    assertEquals(UNKNOWN, of(ApiKey.API_VERSIONS, 3, "x", "evil\"name", "1"));
    assertEquals(UNKNOWN, of(ApiKey.API_VERSIONS, 3, "x", "a".repeat(1000), "1"));
  }

  private static ClientSoftwareInfo of(
      ApiKey api, int version, @Nullable String clientId, String name, String softwareVersion) {
    return ClientSoftwareInfo.of(
        new RequestHeader(api, (short) version, 1, clientId),
        new ApiVersions.Request(name, softwareVersion, null, -1));
  }
}
