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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code group.coordinator.rebalance.protocols}. */
class GroupProtocolsTest {
  private static final Set<Short> OF_NEW_GROUPS =
      Set.of(
          ApiKey.CONSUMER_GROUP_HEARTBEAT.id(),
          ApiKey.SHARE_GROUP_HEARTBEAT.id(),
          ApiKey.SHARE_FETCH.id(),
          ApiKey.STREAMS_GROUP_HEARTBEAT.id());

  @Test
  void advertisesOnlyConfiguredGroupProtocols(@TempDir Path root) throws Exception {
    assertEquals(Set.of(), served(root.resolve("classic"), "classic"));
    Set<Short> named = new TreeSet<>(OF_NEW_GROUPS);
    named.remove(ApiKey.STREAMS_GROUP_HEARTBEAT.id());
    assertEquals(named, served(root.resolve("named"), "classic,consumer"));
    assertEquals(OF_NEW_GROUPS, served(root.resolve("all"), Map.of()));
  }

  /** Kafka 4's default does not list share groups, and some operators set it explicitly. */
  @Test
  void explicitKafka4DefaultEnablesAllGroupProtocols(@TempDir Path root) throws Exception {
    assertEquals(OF_NEW_GROUPS, served(root, "classic,consumer,streams"));
  }

  private static Set<Short> served(Path root, String protocols) throws Exception {
    return served(root, Map.of("group.coordinator.rebalance.protocols", protocols));
  }

  private static Set<Short> served(Path root, Map<String, String> lines) throws Exception {
    try (GroupBroker broker = new GroupBroker(root, lines)) {
      List<String> address = List.of(broker.bootstrap().split(":", 2));
      try (WireClient client =
          new WireClient(new InetSocketAddress(address.get(0), Integer.parseInt(address.get(1))))) {
        Set<Short> served = new TreeSet<>();
        client
            .ask(
                ApiVersions.Response.class,
                ApiKey.API_VERSIONS,
                3,
                new ApiVersions.Request("test", "1", null, -1))
            .apiKeys()
            .forEach(api -> served.add(api.apiKey()));
        served.retainAll(OF_NEW_GROUPS);
        return served;
      }
    }
  }
}
