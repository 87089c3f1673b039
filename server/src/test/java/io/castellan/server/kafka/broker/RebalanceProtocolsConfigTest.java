package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code group.coordinator.rebalance.protocols}. */
@Tag("both-modes")
class RebalanceProtocolsConfigTest {
  private static final Set<Short> NEW_GROUP_APIS =
      Set.of(
          ApiKey.CONSUMER_GROUP_HEARTBEAT.id(),
          ApiKey.SHARE_GROUP_HEARTBEAT.id(),
          ApiKey.SHARE_FETCH.id(),
          ApiKey.STREAMS_GROUP_HEARTBEAT.id());

  @Test
  void advertisesOnlyConfiguredGroupProtocols(@TempDir Path root) throws Exception {
    // In KRaft mode, share groups follow share.version.
    assertEquals(
        SingleBrokerTestCluster.KRAFT
            ? Set.of(ApiKey.SHARE_GROUP_HEARTBEAT.id(), ApiKey.SHARE_FETCH.id())
            : Set.of(),
        advertisedApis(root.resolve("classic"), "classic"));
    Set<Short> expected = new TreeSet<>(NEW_GROUP_APIS);
    expected.remove(ApiKey.STREAMS_GROUP_HEARTBEAT.id());
    assertEquals(expected, advertisedApis(root.resolve("named"), "classic,consumer"));
    assertEquals(NEW_GROUP_APIS, advertisedApis(root.resolve("all"), Map.of()));
  }

  /**
   * In Kafka 4, the default of {@code group.coordinator.rebalance.protocols} does not list share
   * groups. Some operators copy that default into their config, and share groups must stay enabled
   * for them.
   */
  @Test
  void enablingAllRebalanceProtocolsAdvertisesAllGroupApis(@TempDir Path root) throws Exception {
    assertEquals(NEW_GROUP_APIS, advertisedApis(root, "classic,consumer,streams"));
  }

  private static Set<Short> advertisedApis(Path root, String protocols) throws Exception {
    return advertisedApis(root, Map.of("group.coordinator.rebalance.protocols", protocols));
  }

  private static Set<Short> advertisedApis(Path root, Map<String, String> properties)
      throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(root, properties)) {
      List<String> address = List.of(broker.bootstrap().split(":", 2));
      try (RawKafkaClient client =
          new RawKafkaClient(
              new InetSocketAddress(address.get(0), Integer.parseInt(address.get(1))))) {
        Set<Short> served = new TreeSet<>();
        client
            .sendAndReceive(
                ApiVersions.Response.class,
                ApiKey.API_VERSIONS,
                3,
                new ApiVersions.Request("test", "1", null, -1))
            .apiKeys()
            .forEach(api -> served.add(api.apiKey()));
        served.retainAll(NEW_GROUP_APIS);
        return served;
      }
    }
  }
}
