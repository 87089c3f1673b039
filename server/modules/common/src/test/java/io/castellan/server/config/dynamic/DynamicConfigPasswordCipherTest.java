package io.castellan.server.config.dynamic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests which dynamic config values are encrypted in ZooKeeper. */
class DynamicConfigPasswordCipherTest {
  @Test
  void encryptsPasswordKeysWithOrWithoutListenerPrefix() {
    Map<String, String> secret = Map.of("password.encoder.secret", "s");
    DynamicConfigPasswordCipher passwords =
        DynamicConfigPasswordCipher.of(Settings.of(ConfigTable.broker(), secret));
    DynamicConfigPasswordCipher none =
        DynamicConfigPasswordCipher.of(Settings.of(ConfigTable.broker(), Map.of()));
    for (String name :
        new String[] {
          "scram-sha-512.sasl.jaas.config",
          "listener.name.out.scram-sha-512.sasl.jaas.config",
          "out.ssl.keystore.password"
        }) {
      Map<String, String> plain = Map.of(name, "x", "log.retention.ms", "5");
      Map<String, String> stored = passwords.encode(plain, Map.of());
      assertNotEquals("x", stored.get(name));
      assertEquals("5", stored.get("log.retention.ms"));
      assertEquals(plain, passwords.decode(stored, unreadable -> {}));
      assertThrows(ConfigException.class, () -> none.encode(plain, Map.of()));
    }
  }
}
