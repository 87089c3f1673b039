package io.castellan.server.startup;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.config.StandaloneRegistryConfig;
import io.castellan.server.kafka.metrics.PrometheusAddress;
import io.castellan.server.kafkaclient.KafkaClientSaslLoginFactory;
import io.castellan.server.schemas.registry.PasswordFile;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;

/** Checks the key stores and logins of a standalone registry, before it waits for its brokers. */
final class StandaloneRegistryCheck {
  private StandaloneRegistryCheck() {}

  static void run(StandaloneRegistryConfig config) {
    var _ = PrometheusAddress.parse(System::getProperty);
    try {
      for (SchemaRegistryConfig.Listener listener : config.registry().listeners()) {
        if (listener.tls() != null) {
          TlsContext.openServer(listener.tls());
        }
      }
      PasswordFile.of(config);
      checkClient(config.store().security());
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  private static void checkClient(KafkaClientSecurityConfig security) throws IOException {
    if (security.mechanism() != null
        && security.jaas() == null
        && System.getProperty("java.security.auth.login.config") == null) {
      throw new ConfigException(
          "kafkastore.sasl.jaas.config is not set. Set it, or name a file that has a KafkaClient section with -Djava.security.auth.login.config in SCHEMA_REGISTRY_OPTS");
    }
    try {
      if (security.tls() != null) {
        TlsContext.open(security.tls());
      }
      KafkaClientSaslLoginFactory.check(security);
    } catch (ConfigException e) {
      throw e.withMessage("In the kafkastore settings: " + e.getMessage());
    }
  }
}
