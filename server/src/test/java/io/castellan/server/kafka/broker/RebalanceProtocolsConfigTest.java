package io.castellan.server.kafka.broker;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.testing.Await;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code group.coordinator.rebalance.protocols} and the features of the group protocols. */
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

  @Test
  void featureLevelsApplyToOpenConnections(@TempDir Path root) throws Exception {
    Assumptions.assumeTrue(SingleBrokerTestCluster.KRAFT);
    Map<String, String> apisByFeature =
        Map.of(
            "group.version",
            "CONSUMER_GROUP_.*",
            "streams.version",
            "STREAMS_GROUP_(HEARTBEAT|DESCRIBE)",
            "share.version",
            "SHARE_.*|.*_SHARE_GROUP_OFFSETS");
    String all = String.join("|", apisByFeature.values());
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(root);
        RawKafkaClient client = new RawKafkaClient(broker.address())) {
      for (var feature : apisByFeature.entrySet()) {
        for (short level = 0; level <= 1; level++) {
          var update =
              new UpdateFeatures.Request.FeatureUpdateKey(
                  feature.getKey(), level, false, (byte) (level == 0 ? 2 : 1));
          assertEquals(
              0,
              client
                  .sendAndReceive(
                      UpdateFeatures.Response.class,
                      ApiKey.UPDATE_FEATURES,
                      2,
                      new UpdateFeatures.Request(10_000, List.of(update), false))
                  .errorCode());
          for (ApiKey api : ApiKey.values()) {
            if (api.name().matches(all)) {
              boolean off = level == 0 && api.name().matches(feature.getValue());
              Await.strictly(() -> isRefused(client, api) == off);
            }
          }
        }
      }
    }
  }

  private static boolean isRefused(RawKafkaClient client, ApiKey api) throws Exception {
    Record request = BlankRequest.ZERO_IDS.of(api, api.maxVersion(), Uuid.ZERO);
    return client
        .sendAndReceive(Record.class, api, api.maxVersion(), request)
        .toString()
        .contains("errorCode=" + ErrorCode.UNSUPPORTED_VERSION.code());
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
        for (short id : NEW_GROUP_APIS) {
          assertEquals(!served.contains(id), isRefused(client, requireNonNull(ApiKey.forId(id))));
        }
        return served;
      }
    }
  }
}
