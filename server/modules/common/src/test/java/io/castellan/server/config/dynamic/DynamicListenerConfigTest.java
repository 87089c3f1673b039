package io.castellan.server.config.dynamic;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.DynamicBrokerConfigKeys;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TlsSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the validation of dynamic listener updates. */
class DynamicListenerConfigTest {
  private static final Settings FILE =
      Settings.of(
          ConfigTable.broker(),
          Map.of(
              "listeners", "PLAINTEXT://:9092",
              "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT,SAFE:SASL_SSL"));

  private static final String BUILDER = "principal.builder.class";

  @Test
  void dynamicUpdateCanAddOrRemoveListenerOrChangeItsPort() {
    Map<String, String> two = Map.of("listeners", "PLAINTEXT://:9092,OUT://:9093");
    assertEquals("[PLAINTEXT://:9092, OUT://:9093]", listenersAfterUpdate(Map.of(), two));
    Map<String, String> moved = Map.of("listeners", "PLAINTEXT://:9094,OUT://:9093");
    assertEquals("[PLAINTEXT://:9094, OUT://:9093]", listenersAfterUpdate(two, moved));
    assertEquals("[PLAINTEXT://:9092]", listenersAfterUpdate(moved, Map.of()));
    Map<String, String> advertised = Map.of("advertised.listeners", "PLAINTEXT://outside:1");
    assertEquals(
        "[PLAINTEXT://outside:1]",
        DynamicListenerConfig.validateChange(FILE, Map.of(), advertised).advertised().toString());
  }

  @Test
  void rejectsInvalidListenerUpdates() {
    assertRejected(Map.of("listeners", "OUT://:9093"), "security.inter.broker.protocol: PLAINTEXT");
    assertRejected(
        Map.of("listeners", "PLAINTEXT://:9092,NEW://:9093"), "listener.security.protocol.map");
    assertRejected(
        Map.of("listeners", "PLAINTEXT://:9092,OUT://:9092"), "uses a port more than once");
    assertRejected(
        Map.of("advertised.listeners", "PLAINTEXT://a:1,OUT://a:2"), "advertised.listeners: OUT");
    assertRejected(Map.of("listeners", "PLAINTEXT://:9092,SAFE://:9093"), "ssl.keystore.location");
  }

  @Test
  void rejectsDynamicChangeToSecurityProtocolOfRunningListener() {
    assertRejected(
        Map.of("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT"),
        "listener.security.protocol.map: PLAINTEXT:SASL_PLAINTEXT cannot be applied while the"
            + " listener is open with protocol PLAINTEXT. ");
    assertRejected(
        Map.of(
            "listeners", "PLAINTEXT://:9092,OUT://:9093",
            "listener.name.plaintext.sasl.enabled.mechanisms", "PLAIN"),
        "listener.name.plaintext.sasl.enabled.mechanisms: cannot be changed together with the"
            + " listener addresses");
    listenersAfterUpdate(
        Map.of(), Map.of("listener.name.plaintext.sasl.enabled.mechanisms", "PLAIN"));
    listenersAfterUpdate(
        Map.of(),
        Map.of(
            "listeners", "PLAINTEXT://:9092,OUT://:9093",
            "listener.name.plaintext.ssl.keystore.location", "/k",
            "listener.name.plaintext.max.connections", "7",
            "listener.name.out.sasl.enabled.mechanisms", "PLAIN"));
  }

  /** An invalid value that was written directly to ZooKeeper must not block the next update. */
  @Test
  void invalidListenersValueInZooKeeperDoesNotBlockOtherConfigUpdates() {
    Map<String, String> invalid = Map.of("listeners", "NOWHERE");
    assertEquals(
        "[PLAINTEXT://:9092]", listenersAfterUpdate(invalid, Map.of("log.retention.ms", "5")));
  }

  /** A dynamic password can be a config provider reference, as in server.properties. */
  @Test
  void resolvesPasswordsFromConfigProviders(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("ks"), "secret");
    Map<String, String> dynamicConfig = new HashMap<>();
    dynamicConfig.put("listeners", "PLAINTEXT://:9092,OUT://:9093");
    dynamicConfig.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUT:SSL");
    dynamicConfig.put("listener.name.out.ssl.keystore.location", "/keys");
    dynamicConfig.put("listener.name.out.ssl.keystore.password", "${dir:" + directory + ":ks}");
    dynamicConfig.put("config.providers", "dir");
    dynamicConfig.put(
        "config.providers.dir.class",
        "org.apache.kafka.common.config.provider.DirectoryConfigProvider");
    TlsSettings tls =
        DynamicListenerConfig.of(FILE, DynamicListenerConfig.listenerEntries(dynamicConfig))
            .security("OUT")
            .tls();
    assertEquals("secret", requireNonNull(tls).keys().password());

    Files.delete(directory.resolve("ks"));
    assertRejected(dynamicConfig, "listener.name.out.ssl.keystore.password: ${dir:");
    // The listener's dynamic config can still be removed after the file that its password refers to
    // has been deleted.
    assertEquals("[PLAINTEXT://:9092]", listenersAfterUpdate(dynamicConfig, Map.of()));
  }

  /**
   * Ignoring a custom principal builder would give clients different principals than the operator
   * expects.
   */
  @Test
  void rejectsCustomPrincipalBuilder() {
    for (String key : List.of(BUILDER, "listener.name.out." + BUILDER)) {
      Map<String, String> customBuilder = Map.of(key, "org.example.Names");
      assertRejected(customBuilder, key + ": org.example.Names is not supported");
      assertThrows(ConfigException.class, () -> DynamicListenerConfig.of(FILE, customBuilder));
      // If a custom principal builder was written directly to ZooKeeper, an update that removes it
      // is accepted.
      assertEquals("[PLAINTEXT://:9092]", listenersAfterUpdate(customBuilder, Map.of()));
    }
    listenersAfterUpdate(
        Map.of(),
        Map.of(
            BUILDER,
            "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"));
  }

  @Test
  void listenerKeysAreDynamicPerBrokerAsInApacheKafka() {
    for (String key :
        List.of(
            "listeners",
            "advertised.listeners",
            "listener.security.protocol.map",
            "sasl.enabled.mechanisms",
            "listener.name.out.ssl.client.auth",
            "listener.name.out.sasl.enabled.mechanisms",
            "listener.name.out.plain.sasl.jaas.config",
            "listener.name.out.plain.connections.max.reauth.ms",
            "listener.name.out.connections.max.reauth.ms")) {
      assertTrue(DynamicBrokerConfigKeys.takesEffect(key), key);
      assertTrue(DynamicBrokerConfigKeys.isPerBrokerOnly(key), key);
    }
    for (String key :
        List.of(
            "ssl.keystore.location",
            "listener.name.out.listeners",
            "sasl.jaas.config",
            "control.plane.listener.name")) {
      assertFalse(DynamicBrokerConfigKeys.takesEffect(key), key);
    }
  }

  private static String listenersAfterUpdate(
      Map<String, String> before, Map<String, String> after) {
    return DynamicListenerConfig.validateChange(FILE, before, after).listeners().toString();
  }

  private static void assertRejected(Map<String, String> after, String expectedText) {
    String message =
        String.valueOf(
            assertThrows(ConfigException.class, () -> listenersAfterUpdate(Map.of(), after))
                .getMessage());
    assertTrue(message.contains(expectedText), message);
  }
}
