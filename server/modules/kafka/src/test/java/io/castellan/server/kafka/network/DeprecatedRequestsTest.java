package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.MetricsSnapshot;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class DeprecatedRequestsTest {
  @Test
  void deprecatedVersionsAreThoseThatKafka4Lacks() {
    Map<ApiKey, Integer> expected = new TreeMap<>();
    Map<ApiKey, Integer> actual = new TreeMap<>();
    for (ApiKeys apache : ApiKeys.values()) {
      ApiKey api = ApiKey.forId(apache.id);
      if (api != null && apache.hasValidVersion()) {
        expected.put(api, (int) apache.oldestVersion());
        actual.put(api, Math.max(api.minVersion(), DeprecatedRequests.oldestCurrentVersion(api)));
      }
    }
    assertEquals(expected, actual);
  }

  @Test
  void clientsCannotCreateSeriesWithoutEnd() {
    DeprecatedRequests requests = new DeprecatedRequests();
    MetricRegistry registry = new MetricRegistry();
    requests.declareMetrics(registry);
    for (int i = 0; i < 1500; i++) {
      ClientSoftwareInfo software = new ClientSoftwareInfo("client" + i, "1");
      requests.onRequest(ApiKey.FETCH, (short) 3, software);
      requests.onRequest(ApiKey.FETCH, (short) 4, software);
    }

    List<MetricsSnapshot.Sample> series = registry.read().families().get(0).samples();
    assertEquals(1001, series.size());
    assertEquals(1500, series.stream().mapToLong(sample -> (Long) sample.value()).sum());
  }
}
