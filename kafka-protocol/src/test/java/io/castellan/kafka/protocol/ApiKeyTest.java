package io.castellan.kafka.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.apache.kafka.common.errors.InvalidMetadataException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ApiKeyTest {

  @Test
  void namesAndHeaderVersionsMatchApacheKafka() {
    for (ApiKey key : ApiKey.values()) {
      ApiMessageType apache = ApiMessageType.fromApiKey(key.id());
      if (apache.highestSupportedVersion(false) < 0) {
        // Skip the APIs that Kafka 4.0 removed. Apache Kafka keeps their enum constants, but with
        // no versions to compare.
        continue;
      }
      assertEquals(
          apache.name(),
          key.displayName()
              .replaceAll("(?<=[a-z0-9])(?=[A-Z])", "_")
              .toUpperCase(java.util.Locale.ROOT));
      assertEquals(apache.highestSupportedVersion(false), key.maxVersion(), key.displayName());
      for (short version = apache.lowestSupportedVersion();
          version <= key.maxVersion();
          version++) {
        assertEquals(
            apache.requestHeaderVersion(version),
            key.requestHeaderVersion(version),
            key + " v" + version);
        assertEquals(
            apache.responseHeaderVersion(version),
            key.responseHeaderVersion(version),
            key + " v" + version);
      }
    }
  }

  @Test
  void forIdReturnsNullForUnsupportedApiKeys() {
    assertNull(ApiKey.forId(-1));
    assertNull(ApiKey.forId(95));
    assertEquals(ApiKey.PRODUCE, ApiKey.forId(0));
    for (ApiKey key : ApiKey.values()) {
      assertEquals(key, ApiKey.forId(key.id()));
    }
  }

  @Test
  void errorCodesMatchApacheKafka() {
    assertEquals(Errors.values().length, ErrorCode.values().length);
    for (ErrorCode error : ErrorCode.values()) {
      Errors apache = Errors.forCode(error.code());
      assertEquals(apache.name(), error.name());
      assertEquals(error, ErrorCode.forCode(error.code()));
      assertEquals(
          apache.exception() instanceof RetriableException, error.isRetriable(), error.name());
      assertEquals(
          apache.exception() instanceof InvalidMetadataException,
          error.retry() == ErrorCode.Retry.FRESH_METADATA,
          error.name());
    }
    assertEquals(ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.forCode(9999));
  }
}
