package io.castellan.server.kafka.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import java.net.InetSocketAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PrometheusAddressTest {
  private static @Nullable InetSocketAddress parse(String port, String host) {
    return PrometheusAddress.parse(
        Map.of(PrometheusAddress.PORT_PROPERTY, port, PrometheusAddress.HOST_PROPERTY, host)::get);
  }

  @Test
  void endpointIsDisabledWithoutPort() {
    assertNull(PrometheusAddress.parse(name -> null));
    assertNull(parse("", "127.0.0.1"));
  }

  @Test
  void bindsAllAddressesUnlessHostIsSet() {
    assertEquals(new InetSocketAddress(9404), parse("9404", ""));
    assertEquals("/127.0.0.1:9404", String.valueOf(parse("9404", "127.0.0.1")));
    assertEquals("/[0:0:0:0:0:0:0:1]:9404", String.valueOf(parse("9404", "[::1]")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "-1", "65536", "127.0.0.1:9404"})
  void invalidPortIsRejectedWithThePropertyName(String port) {
    String message =
        String.valueOf(assertThrows(ConfigException.class, () -> parse(port, "")).getMessage());
    assertTrue(
        message.startsWith("Invalid value " + port + " for configuration -Dcastellan.metrics.port"),
        message);
  }

  @Test
  void nameThatDoesNotResolveIsLeftToTheBind() {
    assertTrue(String.valueOf(parse("9404", "not..yet")).contains("<unresolved>"));
  }

  @Test
  void hostWithPortIsRejected() {
    String message =
        String.valueOf(
            assertThrows(ConfigException.class, () -> parse("9404", "127.0.0.1:9404"))
                .getMessage());
    assertTrue(message.contains("-Dcastellan.metrics.host"), message);
  }
}
