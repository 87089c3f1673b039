package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.ops.health.ClusterProblemKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class ConsoleAlertConfigTest {
  private static final String PREFIX = "castellan.console.alert.";
  private static final String URL = "http://127.0.0.1:1/s3cr3t";

  @Test
  void groupGetsLagThresholdOfFirstMatchingPattern() {
    ConsoleAlertConfig config = alerts("lag.thresholds", "a.b:1, ab*ba:2, x:y*:3, *-etl-*:4");

    assertEquals(1, config.lagThreshold("a.b"));
    assertEquals(2, config.lagThreshold("ab-etl-ba"));
    assertEquals(3, config.lagThreshold("x:y"));
    assertEquals(4, config.lagThreshold("nightly-etl-2"));
    for (String unmatched : List.of("axb", "a.bc", "aba", "-etl")) {
      assertNull(config.lagThreshold(unmatched), unmatched);
    }
  }

  static Stream<ClusterProblemKind> alertKinds() {
    return Stream.of(ClusterProblemKind.values()).filter(ClusterProblemKind::canAlert);
  }

  @ParameterizedTest
  @MethodSource("alertKinds")
  void selectingOneProblemKindEnablesAlertsOnlyForThatKind(ClusterProblemKind kind) {
    ConsoleAlertConfig config = alerts("problems", kind.configName());

    for (ClusterProblemKind other : ClusterProblemKind.values()) {
      assertEquals(other == kind, config.fires(other.configName()));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "webhook.url, ftp://host/s3cr3t",
    "webhook.url, host/s3cr3t",
    "webhook.url, https://host/s3cr3t with a space",
    "webhook.url, https://host:99999/s3cr3t",
    "problems, broker_dwon",
    "lag.thresholds, orders",
    "lag.thresholds, orders:-1",
    "lag.thresholds, :5",
    "hold.ms, -1",
    "sender, never"
  })
  void errorForInvalidValueNamesKeyAndOmitsWebhookUrl(String key, String value) {
    String message = rejection(() -> alerts(key, value));

    assertTrue(message.contains(PREFIX + key), message);
    assertFalse(message.contains("s3cr3t"), message);
  }

  @Test
  void toStringHidesWebhookUrl() {
    assertFalse(alerts("webhook.url", URL).toString().contains("s3cr3t"));
  }

  @ParameterizedTest
  @CsvSource({
    "castellan.console.listener, '', castellan.console.listener",
    "castellan.console.ui.enabled, false, ui.enabled is true",
    "listener.security.protocol.map, CLIENT:SASL_PLAINTEXT, castellan.console.command.config"
  })
  void rejectsAlertWebhookIfConsoleCannotMonitorCluster(String key, String value, String remedy) {
    Map<String, String> broker = new HashMap<>();
    broker.put("zookeeper.connect", "127.0.0.1:1");
    broker.put("listeners", "CLIENT://127.0.0.1:2");
    broker.put("listener.security.protocol.map", "CLIENT:PLAINTEXT");
    broker.put("inter.broker.listener.name", "CLIENT");
    broker.put("sasl.enabled.mechanisms", "PLAIN");
    broker.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    broker.put(
        "listener.name.client.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " username=a password=b user_a=b;");
    broker.put("castellan.console.listener", "127.0.0.1:0");
    broker.put(PREFIX + "webhook.url", URL);
    broker.put(key, value);
    BrokerConfig config = BrokerConfig.of(broker);

    String message = rejection(() -> ConsoleConfig.ofServer(null, config, null));

    assertTrue(message.startsWith(PREFIX + "webhook.url") && message.contains(remedy), message);
  }

  private static String rejection(Executable parse) {
    return String.valueOf(assertThrows(ConfigException.class, parse).getMessage());
  }

  private static ConsoleAlertConfig alerts(String key, String value) {
    return ConsoleConfig.standalone(
            Map.of(ConsoleConfig.LISTENER, "127.0.0.1:0", PREFIX + key, value),
            List.of(new HostPort("127.0.0.1", 1)),
            null)
        .alerts();
  }
}
