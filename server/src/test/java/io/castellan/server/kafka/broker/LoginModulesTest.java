package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.TokenLogins;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSecurity;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Tests the allowed and disallowed lists of JAAS login modules. */
class LoginModulesTest {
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
    Guards guards = new Guards(new UserCredentials(), TokenLogins.NONE);
    String message =
        "" + assertThrows(ConfigException.class, () -> guards.of("SASL_PLAINTEXT", security));
    assertTrue(message.contains(JNDI + " is not allowed"), message);
  }

  @Test
  void systemPropertiesOverrideDefaultLoginModuleList() {
    JaasSection jndi = JaasSection.parse("s", JNDI + " required;");
    JaasSection other = JaasSection.parse("s", "a.B required;");
    Properties system = new Properties();
    system.put("org.apache.kafka.disallowed.login.modules", "c.D, a.B");
    Guards.checkLoginModules(jndi, system);
    assertThrows(ConfigException.class, () -> Guards.checkLoginModules(other, system));
    system.put("org.apache.kafka.allowed.login.modules", "a.B");
    Guards.checkLoginModules(other, system);
    assertThrows(ConfigException.class, () -> Guards.checkLoginModules(jndi, system));
  }
}
