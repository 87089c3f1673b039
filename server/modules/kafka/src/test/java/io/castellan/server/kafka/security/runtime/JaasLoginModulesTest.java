package io.castellan.server.kafka.security.runtime;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.DelegationTokenLookup;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSecurity;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Tests the allowed and disallowed lists of JAAS login modules. */
class JaasLoginModulesTest {
  private static final String JNDI = "com.sun.security.auth.module.JndiLoginModule";

  @Test
  void rejectsJndiLoginModuleByDefault() {
    ListenerSecurity security =
        BrokerConfig.of(
                Map.of(
                    "zookeeper.connect", "zk",
                    "listeners", "PLAINTEXT://:1,SASL_PLAINTEXT://:2",
                    "listener.name.sasl_plaintext.gssapi.sasl.jaas.config", JNDI + " required;"))
            .listeners()
            .security("SASL_PLAINTEXT");
    ListenerSecurityFactory securityFactory =
        new ListenerSecurityFactory(new ScramCredentialLookup(), DelegationTokenLookup.NONE);
    String message =
        ""
            + assertThrows(
                ConfigException.class,
                () -> securityFactory.forListener("SASL_PLAINTEXT", security, false));
    assertTrue(message.contains(JNDI + " is not allowed"), message);
  }

  @Test
  void systemPropertiesOverrideDefaultLoginModuleList() {
    JaasSection jndi = JaasSection.parse("s", JNDI + " required;");
    JaasSection other = JaasSection.parse("s", "a.B required;");
    Properties system = new Properties();
    system.put("org.apache.kafka.disallowed.login.modules", "c.D, a.B");
    ListenerSecurityFactory.checkLoginModules(jndi, system);
    assertThrows(
        ConfigException.class, () -> ListenerSecurityFactory.checkLoginModules(other, system));
    system.put("org.apache.kafka.allowed.login.modules", "a.B");
    ListenerSecurityFactory.checkLoginModules(other, system);
    assertThrows(
        ConfigException.class, () -> ListenerSecurityFactory.checkLoginModules(jndi, system));
  }
}
