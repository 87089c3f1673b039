package io.castellan.server.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.config.AmqpConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PluginWarningsTest {
  @TempDir Path root;

  @Test
  void defaultUserOpensItsPortsToTheNetwork() {
    assertEquals(List.of(), OpenListeners.warnings(config(Map.of())));
    for (String key : List.of("mqtt.default_user", "stomp.default_user")) {
      List<String> warnings = OpenListeners.warnings(config(Map.of(key, "device")));
      assertEquals(1, warnings.size(), warnings::toString);
      assertTrue(warnings.get(0).contains("Anyone can act as device"), warnings::toString);
    }
  }

  @Test
  void checkOpensAPluginsCertificate() throws IOException {
    String file = Files.writeString(root.resolve("server.pem"), "no certificate").toString();
    List<String> warnings =
        ConfigChecker.check(
            config(Map.of("mqtt.listeners.ssl.1", "8883", "ssl_options.certfile", file)));
    assertTrue(warnings.toString().contains("runs without rabbitmq_mqtt"), warnings::toString);
  }

  private ServerConfig config(Map<String, String> keys) {
    Map<String, String> all = new HashMap<>(keys);
    all.put("RABBITMQ_ENABLED_PLUGINS", "rabbitmq_mqtt,rabbitmq_stomp");
    return new ServerConfig(null, null, null, AmqpConfig.of(all, root), List.of());
  }
}
