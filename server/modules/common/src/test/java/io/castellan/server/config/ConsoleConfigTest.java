package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsoleConfigTest {
  private static final String LISTENER = "castellan.console.listener";
  private static final String ALLOW_ANONYMOUS = "castellan.console.allow.anonymous";

  private final Map<String, String> broker =
      new HashMap<>(Map.of("zookeeper.connect", "localhost:2181"));

  @Test
  void consoleIsDisabledIfListenerIsUnsetOrEmpty() {
    assertNull(ConsoleConfig.ofServer(null, BrokerConfig.of(broker), null));
    broker.put(LISTENER, "");
    assertNull(ConsoleConfig.ofServer(null, BrokerConfig.of(broker), "127.0.0.1:8048"));
  }

  @Test
  void rejectsConflictingConsoleConfigInZooCfgAndServerProperties() {
    ZooCfg zooCfg =
        ZooCfg.of(
            Map.of("dataDir", "data", "clientPort", "2181", LISTENER, "127.0.0.1:8001"), Map.of());
    broker.put("castellan.console.read.only", "true");

    ConsoleConfig config =
        Objects.requireNonNull(ConsoleConfig.ofServer(zooCfg, BrokerConfig.of(broker), null));
    assertEquals(8001, config.address().getPort());
    assertTrue(config.isReadOnly());
    assertEquals(List.of(), zooCfg.report().unknown());
    assertEquals(List.of(), BrokerConfig.of(broker).report().unknown());

    broker.put(LISTENER, "127.0.0.1:8002");
    assertThrows(
        ConfigException.class, () -> ConsoleConfig.ofServer(zooCfg, BrokerConfig.of(broker), null));
  }

  @Test
  void kafkaSourceAddressesMustBeIpAddresses() {
    broker.put(LISTENER, "127.0.0.1:8048");
    broker.put("castellan.console.kafka.source.addresses", "192.0.2.1,console.example");

    assertRefused("console.example is not an IP address");
  }

  @Test
  void misspelledKeyIsAnError() {
    broker.put("castellan.console.readonly", "true");

    assertRefused("Did you mean castellan.console.read.only?");
  }

  @ParameterizedTest
  @ValueSource(strings = {"8048", "localhost", "localhost:99999", "http://localhost:8048"})
  void malformedListenerIsAnError(String listener) {
    broker.put(LISTENER, listener);

    assertRefused("Use HOST:PORT");
  }

  @Test
  void nonLoopbackListenerNeedsLoginOrExplicitOptOut() {
    broker.put(LISTENER, "0.0.0.0:8048");
    assertRefused("without a login");

    broker.put(ALLOW_ANONYMOUS, "true");
    assertTrue(load().isOpenToNetworkWithoutLogin());
  }

  @Test
  void saslListenerIsPreferredToPlaintextInterBrokerListener() {
    broker.put(LISTENER, ":8048");
    broker.put("listeners", "PLAINTEXT://localhost:9092,SASL_PLAINTEXT://localhost:9093");
    broker.put("sasl.enabled.mechanisms", "GSSAPI,PLAIN,SCRAM-SHA-512");

    ConsoleKafkaConnectionConfig kafka = Objects.requireNonNull(load().kafka());

    assertEquals("SASL_PLAINTEXT", kafka.listenerName());
    assertEquals(List.of("SCRAM-SHA-512", "PLAIN"), kafka.loginMechanisms());
  }

  @Test
  void consoleDoesNotUseBrokerCertificateAsClientCertificate() {
    broker.put(LISTENER, "127.0.0.1:8048");
    broker.put("listeners", "SSL://localhost:9093");
    broker.put("security.inter.broker.protocol", "SSL");
    broker.put("ssl.keystore.location", "broker.p12");
    broker.put("ssl.truststore.location", "trust.p12");
    broker.put("ssl.client.auth", "requested");

    TlsSettings tls = Objects.requireNonNull(Objects.requireNonNull(load().kafka()).users().tls());
    assertFalse(tls.keys().isGiven());
    assertEquals("trust.p12", tls.trust().location());

    broker.put("ssl.client.auth", "required");
    assertRefused("requires a client certificate");
  }

  @Test
  void consoleWithClientCertificateAndNoLoginRequiresAllowAnonymousConfig(@TempDir Path directory)
      throws IOException {
    Path file = directory.resolve("client.properties");
    Map<String, String> entries =
        new HashMap<>(
            Map.of(
                LISTENER, "127.0.0.1:8048", "castellan.console.command.config", file.toString()));
    List<HostPort> servers = List.of(new HostPort("localhost", 9092));

    Files.writeString(
        file,
        """
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=PLAIN
        sasl.jaas.config=M required username=a password=b;
        """);
    assertTrue(ConsoleConfig.standalone(entries, servers, null).requiresLogin());

    Files.writeString(file, "security.protocol=SSL\nssl.keystore.location=client.p12");
    assertThrows(ConfigException.class, () -> ConsoleConfig.standalone(entries, servers, null));
    entries.put(ALLOW_ANONYMOUS, "true");
    assertFalse(ConsoleConfig.standalone(entries, servers, null).requiresLogin());
  }

  private ConsoleConfig load() {
    return Objects.requireNonNull(ConsoleConfig.ofServer(null, BrokerConfig.of(broker), null));
  }

  private void assertRefused(String expectedText) {
    String message = String.valueOf(assertThrows(ConfigException.class, this::load).getMessage());
    assertTrue(message.contains(expectedText), message);
  }
}
