package io.castellan.server.config.dynamic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HiddenValuesTest {
  private final HiddenValues hidden = new HiddenValues("7");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          min.insync.replicas=2     | min.insync.replicas=1      |                       | delete min.insync.replicas --all-brokers
          min.insync.replicas=2     | min.insync.replicas=02     |                       |
          num.partitions=2          | min.insync.replicas=1      |                       |
          min.insync.replicas=2     | min.insync.replicas=1      | min.insync.replicas=2 |
          min.insync.replicas=2     | min.insync.replicas=2      | min.insync.replicas=3 | delete min.insync.replicas --broker 7
          max.connections=20        | max.connections=30         | max.connections=40    | delete max.connections --broker 7;delete max.connections --all-brokers
          log.retention.hours=2     | log.retention.ms=1000      |                       | delete log.retention.ms --all-brokers
          log.retention.hours=2     | log.retention.ms=7200000   |                       |
          log.retention.minutes=-1  | log.retention.ms=-1        |                       |
          log.roll.hours=1          |                            | log.roll.ms=5         | delete log.roll.ms --broker 7
          """)
  void namesWhatOverridesTheFile(String file, String defaults, String own, String expected) {
    assertEquals(
        Objects.toString(expected, ""),
        hidden.newWarnings(layers(file, defaults, own), false, "B", false).stream()
            .map(warning ->
                warning.replaceFirst(".* Run: castellan config (.*) --bootstrap-server B", "$1"))
            .collect(Collectors.joining(";")));
  }

  @Test
  void warnsAgainOnlyAfterTheValueHasApplied() {
    BrokerConfigLayers hiding = layers("log.retention.hours=2", "log.retention.ms=-1", null);
    String warning = hidden.newWarnings(hiding, false, "B", false).get(0);
    assertTrue(
        warning.startsWith("log.retention.hours in server.properties has no effect"), warning);
    assertTrue(warning.contains("may delete records"), warning);
    assertEquals(List.of(), hidden.newWarnings(hiding, false, "B", false));
    assertEquals(
        List.of(),
        hidden.newWarnings(layers("log.retention.hours=2", null, null), false, "B", false));
    assertEquals(List.of(warning), hidden.newWarnings(hiding, false, "B", false));
  }

  @Test
  void showsBothValuesAndSaysWhatASecuredListenerNeeds() {
    assertEquals(
        List.of(
            "log.roll.hours in server.properties has no effect, because the cluster's dynamic default sets log.roll.ms=5, where the file has log.roll.hours=1."
                + " You can remove that for all brokers. The listener is secured, so add --command-config with a client's settings."
                + " Run: castellan config delete log.roll.ms --all-brokers --bootstrap-server B"),
        hidden.newWarnings(layers("log.roll.hours=1", "log.roll.ms=5", null), false, "B", true));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ssl.key.password",
        "listener.name.a.ssl.keystore.password",
        "listener.name.a.ssl.keystore.key",
        "listener.name.a.plain.sasl.jaas.config",
        "unknown.key"
      })
  void neverShowsASecret(String key) {
    String warning =
        hidden
            .newWarnings(layers(key + "=secret1", null, key + "=secret2"), false, "B", false)
            .get(0);

    assertFalse(warning.contains("secret"), warning);
    assertFalse(warning.contains("--command-config"), warning);
  }

  private static BrokerConfigLayers layers(
      String file, @Nullable String defaults, @Nullable String own) {
    return new BrokerConfigLayers(
        Settings.of(ConfigTable.broker(), entry(file)), entry(defaults), entry(own));
  }

  private static Map<String, String> entry(@Nullable String line) {
    return line == null ? Map.of() : Map.of(line.split("=", 2)[0], line.split("=", 2)[1]);
  }
}
