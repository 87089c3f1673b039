package io.castellan.server.kafka.replication.fetcher;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.InterBrokerVersion;
import io.castellan.server.kafka.interbroker.ReplicaFetcherApiVersions;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaFetcherConfigTest {
  @ParameterizedTest
  @CsvSource({"1, 1000, 300", "2, 500, 300", "8, 125, 125", "2000, 1, 1"})
  void logDirectoriesShareResponseSizeLimit(int logDirs, int maxBytes, int minBytes) {
    ReplicaFetcherConfig perDirectory =
        new ReplicaFetcherConfig(
                /* brokerId= */ 1,
                /* fetchersPerLeader= */ 1,
                /* maxWaitMs= */ 500,
                /* minBytes= */ 300,
                /* maxPartitionBytes= */ 400,
                /* maxResponseBytes= */ 1000,
                /* backoffMs= */ 1,
                ReplicaFetcherApiVersions.of(InterBrokerVersion.of("3.9")),
                new BrokerClientConfig("test", 2_000, 60_000, 1 << 20),
                ReplicationThrottle.NONE)
            .dividedAmong(logDirs);
    assertEquals(maxBytes, perDirectory.maxResponseBytes());
    assertEquals(minBytes, perDirectory.minBytes());
  }
}
