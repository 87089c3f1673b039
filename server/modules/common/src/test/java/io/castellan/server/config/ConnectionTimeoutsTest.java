package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionTimeoutsTest {
  private static final String SETUP = "socket.connection.setup.timeout.ms";
  private static final String MAX_SETUP = "socket.connection.setup.timeout.max.ms";
  private static final String REQUEST = "request.timeout.ms";
  private static final String IDLE = "connections.max.idle.ms";
  private static final String OWN = "replica.socket.timeout.ms";
  private static final Map<String, String> ALL =
      Map.of(SETUP, "1", MAX_SETUP, "2", REQUEST, "3", IDLE, "4");
  private static final ConnectionTimeouts TOOL = ConnectionTimeouts.of(5_000, 30_000);

  @Test
  void brokerHasTheDefaultsOfItsKeys() {
    Settings unset = broker(Map.of());
    ConnectionTimeouts timeouts = ConnectionTimeouts.ofBroker(unset);
    assertEquals(unset.getLong(SETUP), timeouts.setupMs());
    assertEquals(unset.getInt(REQUEST), timeouts.requestMs());
    assertEquals(unset.getLong(IDLE), timeouts.idleMs());
    assertEquals(new ConnectionTimeouts(1, 2, 3, 4), ConnectionTimeouts.ofBroker(broker(ALL)));
  }

  @Test
  void eitherRequestKeyHasEffectAndTheLowerOneWins() {
    assertEquals(30_000, fetchTimeoutMs(Map.of()));
    assertEquals(90_000, fetchTimeoutMs(Map.of(OWN, "90000")));
    assertEquals(90_000, fetchTimeoutMs(Map.of(REQUEST, "90000")));
    assertEquals(5_000, fetchTimeoutMs(Map.of(OWN, "90000", REQUEST, "5000")));
    assertEquals(5_000, fetchTimeoutMs(Map.of(OWN, "5000", REQUEST, "90000")));
  }

  @Test
  void setupTimeoutGrowsOnlyToAMaximumThatIsSet() {
    assertEquals(List.of(5_000, 5_000, 5_000, 5_000), attempts(Map.of()));
    assertEquals(List.of(8_000, 8_000, 8_000, 8_000), attempts(Map.of(SETUP, "8000")));
    assertEquals(List.of(100, 200, 300, 300), attempts(Map.of(SETUP, "100", MAX_SETUP, "300")));
    assertEquals(List.of(700, 700, 700, 700), attempts(Map.of(REQUEST, "700")));
    assertEquals(9_000, TOOL.with(Map.of(MAX_SETUP, "9000")).connectMs(1_000));
  }

  @Test
  void valuesThatAreNoDurationTurnOffOnlyTheIdleTime() {
    assertEquals(
        new ConnectionTimeouts(5_000, 5_000, 30_000, Long.MAX_VALUE),
        TOOL.with(Map.of(SETUP, "0", REQUEST, " ", IDLE, "-1")));
    var error =
        assertThrows(
            ConfigException.class, () -> ClientProperties.of(Map.of(REQUEST, "30s"), Map.of()));
    assertTrue(String.valueOf(error.getMessage()).contains(REQUEST));
  }

  @Test
  void registryAndMetricsReporterReadTheKeysOfTheirClients() {
    Map<String, String> store = new HashMap<>(ALL);
    store.put("bootstrap.servers", "localhost:9092");
    assertEquals(TOOL.with(ALL), KafkaStoreConfig.of(store, key -> key).timeouts());

    Map<String, String> reporter = new HashMap<>();
    ALL.forEach((key, value) -> reporter.put(CruiseControlSettings.CLIENT_PREFIX + key, value));
    assertEquals(TOOL.with(ALL), CruiseControlSettings.of(broker(reporter)).timeouts());
  }

  private static int fetchTimeoutMs(Map<String, String> keys) {
    return ConnectionTimeouts.ofBroker(broker(keys), OWN).requestMs();
  }

  private static List<Integer> attempts(Map<String, String> keys) {
    return IntStream.range(0, 4).mapToObj(TOOL.with(keys)::connectMs).toList();
  }

  private static Settings broker(Map<String, String> keys) {
    return Settings.of(ConfigTable.broker(), keys);
  }
}
