package io.castellan.server.kafka.interbroker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafkaclient.BrokerApiVersions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaFetcherApiVersionsTest {
  /**
   * From inter.broker.protocol.version 0.11 on, followers must use the same request versions as
   * Apache Kafka. Below 0.11 they use the request versions of 0.11, because older Fetch versions
   * return down-converted records.
   */
  @ParameterizedTest
  @CsvSource({
    "0.9.0, 5, 0, 1",
    "0.10.2, 5, 0, 1",
    "0.11.0, 5, 0, 1",
    "1.0, 5, 0, 1",
    "1.1, 7, 0, 1",
    "2.0, 8, 1, 3",
    "2.1, 10, 2, 4",
    "2.2, 10, 2, 5",
    "2.3, 11, 3, 5",
    "2.6, 11, 3, 5",
    "2.7-IV0, 11, 3, 5",
    "2.7, 12, 3, 5",
    "2.8, 12, 4, 6",
    "3.0, 12, 4, 7",
    "3.4, 13, 4, 7",
    "3.5, 15, 4, 8",
    "3.9, 17, 4, 9",
  })
  void requestVersionsFollowInterBrokerProtocolVersion(
      String protocol, int fetch, int offsetForLeaderEpoch, int listOffsets) {
    assertEquals(
        new ReplicaFetcherApiVersions(fetch, offsetForLeaderEpoch, listOffsets),
        ReplicaFetcherApiVersions.of(InterBrokerVersion.of(protocol)));
  }

  /**
   * If the leader cannot report a diverging epoch, the follower would not truncate and would append
   * the leader's records after its own divergent ones.
   */
  @Test
  void rejectsLeaderThatCannotReportDivergingEpoch() {
    BrokerApiVersions old = upTo(Map.of(ApiKey.FETCH, 11));
    assertNull(ReplicaFetcherApiVersions.of(InterBrokerVersion.of("3.9")).limitedTo(old));
    ReplicaFetcherApiVersions configured =
        ReplicaFetcherApiVersions.of(InterBrokerVersion.of("2.6"));
    assertEquals(configured, configured.limitedTo(old));
    assertEquals(
        new ReplicaFetcherApiVersions(12, 3, 8),
        ReplicaFetcherApiVersions.of(InterBrokerVersion.of("3.9"))
            .limitedTo(
                upTo(
                    Map.of(
                        ApiKey.FETCH,
                        12,
                        ApiKey.OFFSET_FOR_LEADER_EPOCH,
                        3,
                        ApiKey.LIST_OFFSETS,
                        8))));
  }

  private static BrokerApiVersions upTo(Map<ApiKey, Integer> max) {
    return new BrokerApiVersions(
        max.entrySet().stream()
            .map(api ->
                new ApiVersions.Response.ApiVersion(
                    api.getKey().id(), (short) 0, api.getValue().shortValue()))
            .toList());
  }
}
