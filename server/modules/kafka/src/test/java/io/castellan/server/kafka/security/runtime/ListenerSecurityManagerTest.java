package io.castellan.server.kafka.security.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.DelegationTokenLookup;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.dynamic.DynamicListenerConfig;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TestKeyStoreGenerator;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how dynamic broker config changes the security of listeners. */
class ListenerSecurityManagerTest {
  private static final String KEYS = "listener.name.safe.ssl.keystore.location";

  /**
   * Dynamic config changes are validated and written one at a time. The broker may still receive
   * two changes at once, if both are written before it reads the znode.
   */
  @Test
  void listenerConfigCanChangeAgainAfterUpdateThatChangedTwoSettings(@TempDir Path dir)
      throws Exception {
    String keys = TestKeyStoreGenerator.make(dir.resolve("keys"), "CN=before", "").toString();
    String renewed = TestKeyStoreGenerator.make(dir.resolve("renewed"), "CN=after", "").toString();
    String listeners = "PLAINTEXT://127.0.0.1:1,SAFE://127.0.0.1:2";
    BrokerConfig config =
        BrokerConfig.of(
            Map.of(
                "zookeeper.connect",
                "127.0.0.1:3",
                "listeners",
                listeners,
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,SAFE:SSL,OUT:PLAINTEXT",
                "ssl.keystore.password",
                TestKeyStoreGenerator.PASSWORD,
                KEYS,
                keys));
    ListenerSecurityFactory securityFactory =
        new ListenerSecurityFactory(new ScramCredentialLookup(), DelegationTokenLookup.NONE);
    ListenerSecurityManager security =
        new ListenerSecurityManager(config, securityFactory, Codecs.interpreted());
    security.initialize(Map.of());
    Map<String, String> stored = new HashMap<>();

    stored.put("listener.name.safe.sasl.enabled.mechanisms", "PLAIN");
    stored.put("listeners", listeners + ",OUT://127.0.0.1:4");
    ListenerSettings both = security.update(stored);
    assertNotNull(both);
    assertEquals(3, both.listeners().size());

    ListenerTlsMode before = security.authConfig("SAFE").tls();
    stored.put(KEYS, renewed);
    ListenerSettings otherSubject = DynamicListenerConfig.of(config.settings(), stored);
    String rejection =
        ""
            + assertThrows(
                ConfigException.class, () -> security.validate(otherSubject, Set.of("SAFE")));
    assertTrue(rejection.contains("existing=[CN=before], new=[CN=after]"), rejection);
    assertNotNull(security.update(stored));
    assertNotSame(before, security.authConfig("SAFE").tls());

    stored.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SAFE:SSL,OUT:SSL");
    stored.put("listener.name.out.ssl.keystore.location", renewed);
    assertNull(security.authConfig("OUT").tls());
    assertNotNull(security.update(stored));
    assertNotNull(security.authConfig("OUT").tls());
  }
}
